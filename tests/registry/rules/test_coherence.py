"""Each rule with one change to the sample record: the exact message. The unchanged sample has no findings."""

from typing import Any

import pytest

from registry.record.findings import Finding
from registry.rules import ACROSS, RULES
from registry.rules.completeness import TABLE
from tests.wording import wording

from .sample import findings_of

WITHOUT_DATA = (
    '{"specversion": "1.0", "id": "1", "source": "https://payments.example.com/payments", '
    '"type": "com.example.payments.payment.captured"}'
)
SPOILED: list[tuple[dict[str, Any], list[tuple[str, str, str, str]]]] = [
    (
        {"overview.purpose": "Take\u200b money."},
        [
            (
                "invisible-characters",
                "overview.purpose",
                "Contains zero width space (U+200B) at character 5.",
                wording("delete-it-or-type-the"),
            )
        ],
    ),
    (
        {"parties.1.role": "consumer"},
        [("side-missing", "parties", wording("no-party-is-the-provider"), wording("add-the-provider-its-system"))],
    ),
    (
        {"contracts.0.policy.retry.strategy": "explicit", "contracts.0.policy.retry.delays_ms": [200]},
        [
            (
                "retry-delays-count",
                "contracts[payments-api].policy.retry.delays_ms",
                wording("delay-for-retries", 1, 2),
                wording("list-or-set-max-retries-to", 2, 1),
            )
        ],
    ),
    (
        {"contracts.0.policy.retry.delays_ms": [200, 400]},
        [
            (
                "retry-delays-unused",
                "contracts[payments-api].policy.retry.delays_ms",
                wording("the-strategy-is-exponential", 200, 400),
                wording("remove-the-delays-or-choose"),
            )
        ],
    ),
    (
        {"contracts.0.policy.retry.strategy": "explicit", "contracts.0.policy.retry.delays_ms": [0, 400]},
        [
            (
                "retry-delay-range",
                "contracts[payments-api].policy.retry.delays_ms",
                wording("contains-ms", 0),
                wording("write-delays-from-to-ms", 1, "86,400,000"),
            )
        ],
    ),
    (
        {"contracts.0.policy.retry.strategy": "explicit", "contracts.0.policy.retry.delays_ms": [800, 400]},
        [
            (
                "retry-delays-shrink",
                "contracts[payments-api].policy.retry.delays_ms",
                wording("the-wait-of-ms-follows-one", 400, 800),
                wording("put-the-delays-in-growing"),
            )
        ],
    ),
    (
        {"contracts.0.policy.retry.base_delay_ms": None, "contracts.0.policy.environments": []},
        [
            (
                "retry-base-delay",
                "contracts[payments-api].policy.retry.base_delay_ms",
                wording("retries-exponential-but-no", 2),
                wording("state-the-wait-before-the", 200),
            )
        ],
    ),
    (
        {"contracts.0.policy.retry.multiplier": "1"},
        [
            (
                "retry-multiplier",
                "contracts[payments-api].policy.retry.multiplier",
                wording("waits-are-multiplied-by-so", 1),
                wording("choose-a-multiplier-above-such", 1, 2),
            )
        ],
    ),
    (
        {"contracts.0.policy.retry.max_delay_ms": 100},
        [
            (
                "retry-cap-below-base",
                "contracts[payments-api].policy.retry.max_delay_ms",
                wording("the-maximum-delay-is-ms-but", 100, 200),
                wording("raise-the-maximum-delay-or"),
            )
        ],
    ),
    (
        {"contracts.0.policy.retry.jitter": "none"},
        [
            (
                "retry-no-jitter",
                "contracts[payments-api].policy.retry.jitter",
                wording("every-caller-waits-equally"),
                wording("choose-full-or-equal-jitter"),
            )
        ],
    ),
    (
        {"contracts.0.policy.retry.max_retries": 9},
        [
            (
                "retry-many",
                "contracts[payments-api].policy.retry.max_retries",
                wording("retries-turn-each-call-into-up", 9, 10),
                wording("use-or-fewer-and-a-queue", 5),
            )
        ],
    ),
    (
        {"contracts.0.protocol": "grpc", "contracts.0.policy.retry.max_retries": 5},
        [
            (
                "retry-grpc-attempts",
                "contracts[payments-api].policy.retry.max_retries",
                wording("retries-are-attempts-grpc", 5, 6, 5),
                wording("use-retries-or-fewer", 4),
            )
        ],
    ),
    (
        {"contracts.0.idempotent": False},
        [
            (
                "retry-unsafe",
                "contracts[payments-api].policy.retry.max_retries",
                wording("post-payments-is-retried-up-to-times", 2),
                wording("make-the-provider-support-an", 0),
            ),
            (
                "retry-unsafe",
                "contracts[payments-api].policy.environments[staging].retry.max_retries",
                wording("post-payments-is-retried-once-2"),
                wording("make-the-provider-support-an", 0),
            ),
        ],
    ),
    (
        {"contracts.0.idempotency_header": None},
        [
            (
                "retry-without-key",
                "contracts[payments-api].policy.retry.max_retries",
                wording("post-payments-is-retried-up-to", 2),
                wording("name-the-header-such-as"),
            ),
            (
                "retry-without-key",
                "contracts[payments-api].policy.environments[staging].retry.max_retries",
                wording("post-payments-is-retried-once"),
                wording("name-the-header-such-as"),
            ),
        ],
    ),
    (
        {"contracts.0.policy.retry.retry_on_statuses": [400, 429, 500]},
        [
            (
                "retry-forbidden",
                "contracts[payments-api].policy.retry.retry_on_statuses",
                wording("is-retried-but-for-the-error", 400, 400),
                wording("remove-from-the-list-or-change", 400),
            )
        ],
    ),
    (
        {"contracts.0.policy.retry.retry_on_statuses": [401, 429, 500], "contracts.0.policy.environments": []},
        [
            (
                "retry-credentials",
                "contracts[payments-api].policy.retry.retry_on_statuses",
                wording("is-retried-up-to-times-and", 401, 2),
                wording("remove-and-give-it-the-action", 401),
            )
        ],
    ),
    (
        {"contracts.0.policy.retry.retry_on_statuses": [401, 429, 500], "contracts.0.errors.1.action": "fail_fast"},
        [
            (
                "retry-credentials",
                "contracts[payments-api].policy.retry.retry_on_statuses",
                wording("is-retried-up-to-times-new", 401, 2),
                wording("remove-and-give-it-the-action", 401),
            )
        ],
    ),
    (
        {
            "contracts.0.policy.retry.max_retries": 1,
            "contracts.0.policy.retry.retry_on_statuses": [401, 429, 500],
            "contracts.0.policy.environments": [],
            "overview.criticality": "high",
        },
        [
            (
                "retry-credentials",
                "contracts[payments-api].policy.retry.retry_on_statuses",
                wording("is-retried-once-and-once-more", 401),
                wording("remove-and-give-it-the-action", 401),
            )
        ],
    ),
    (
        {"contracts.0.errors.4.action": "fail_fast"},
        [
            (
                "retry-fail-fast",
                "contracts[payments-api].policy.retry.retry_on_statuses",
                wording("retried-while-the-breaker-is", 500, 502, 503),
                wording("leave-it-if-that-is-meant"),
            )
        ],
    ),
    (
        {"contracts.0.policy.retry.retry_on_statuses": [500]},
        [
            (
                "retry-promised",
                "contracts[payments-api].policy.retry.retry_on_statuses",
                wording("the-error-table-retries-but", 429),
                wording("add-to-the-list-or-change", 429),
            )
        ],
    ),
    (
        {"contracts.0.policy.retry.retry_on_statuses": [404, 429, 500]},
        [
            (
                "retry-client-error",
                "contracts[payments-api].policy.retry.retry_on_statuses",
                wording("is-a-client-error-repeating", 404),
                wording("remove-or-explain-it-in-the", 404),
            )
        ],
    ),
    (
        {"contracts.0.policy.retry.retry_on_statuses": [202, 429, 500]},
        [
            (
                "retry-success",
                "contracts[payments-api].policy.retry.retry_on_statuses",
                wording("is-not-an-error-status", 202),
                wording("remove-from-the-list", 202),
            )
        ],
    ),
    (
        {"contracts.0.protocol": "amqp"},
        [
            (
                "retry-statuses-without-http",
                "contracts[payments-api].policy.retry.retry_on_statuses",
                wording("the-protocol-amqp-has-no-http"),
                wording("remove-them-use-the-error"),
            )
        ],
    ),
    (
        {"contracts.0.policy.timeouts.total_ms": 5000},
        [
            (
                "budget-exceeded",
                "contracts[payments-api].policy.timeouts.total_ms",
                wording("attempts-of-ms-and-waits-of", 3, "2,000", 600, "6,600", "5,000"),
                wording("raise-the-total-to-ms-shorten", "6,600"),
            )
        ],
    ),
    (
        {"contracts.0.policy.timeouts.total_ms": 1500},
        [
            (
                "attempt-above-total",
                "contracts[payments-api].policy.retry.attempt_timeout_ms",
                wording("one-attempt-may-take-ms-but", "2,000", "1,500"),
                wording("lower-the-attempt-timeout-to", "1,500"),
            )
        ],
    ),
    (
        {"contracts.0.policy.timeouts.total_ms": 1500},
        [
            (
                "read-above-total",
                "contracts[payments-api].policy.timeouts.read_ms",
                wording("the-read-timeout-of-ms-is", "2,000", "1,500"),
                wording("lower-it-to-ms-or-less", "1,500"),
            )
        ],
    ),
    (
        {"contracts.0.policy.timeouts.total_ms": 400},
        [
            (
                "connect-above-total",
                "contracts[payments-api].policy.timeouts.connect_ms",
                wording("the-connect-timeout-of-ms-is-longer", 500, 400),
                wording("lower-it-below-ms", 400),
            )
        ],
    ),
    (
        {"contracts.0.policy.timeouts.connect_ms": 3000},
        [
            (
                "connect-above-read",
                "contracts[payments-api].policy.timeouts.connect_ms",
                wording("the-connect-timeout-of-ms-is", "3,000", "2,000"),
                wording("lower-it-within-one-network-ms", 500),
            )
        ],
    ),
    (
        {"contracts.0.policy.retry.attempt_timeout_ms": 1000},
        [
            (
                "attempt-below-read",
                "contracts[payments-api].policy.retry.attempt_timeout_ms",
                wording("an-attempt-ends-after-ms", "1,000", "2,000"),
                wording("raise-it-to-ms-or-more", "2,000"),
            )
        ],
    ),
    (
        {"sla.latency_p99_ms": 9000},
        [
            (
                "total-below-latency",
                "contracts[payments-api].policy.timeouts.total_ms",
                wording("calls-end-after-ms-but-the", "8,000", "9,000"),
                wording("raise-the-total-above-ms-or", "9,000"),
            )
        ],
    ),
    (
        {"sla.latency_p99_ms": 2500},
        [
            (
                "attempt-below-latency",
                "contracts[payments-api].policy.retry.attempt_timeout_ms",
                wording("attempts-end-after-ms-but-the", "2,000", "2,500"),
                wording("raise-the-attempt-timeout", "2,500"),
            )
        ],
    ),
    (
        {"contracts.0.expected_requests_per_minute": 30},
        [
            (
                "breaker-never-opens",
                "contracts[payments-api].policy.circuit_breaker.minimum_calls",
                wording("calls-a-minute-put-in-a", 30, 15, 30, 20),
                wording("use-or-a-longer-window", 7),
            )
        ],
    ),
    (
        {"contracts.0.policy.circuit_breaker.minimum_calls": None},
        [
            (
                "breaker-minimum-missing",
                "contracts[payments-api].policy.circuit_breaker.minimum_calls",
                wording("no-minimum-is-stated-common", 100, 60),
                wording("state-it-such-as", 30),
            )
        ],
    ),
    (
        {"contracts.0.policy.circuit_breaker.minimum_calls": 1},
        [
            (
                "breaker-hair-trigger",
                "contracts[payments-api].policy.circuit_breaker.minimum_calls",
                wording("the-breaker-opens-after-a"),
                wording("use-or-more-such-as", 2, 10),
            )
        ],
    ),
    (
        {"contracts.0.policy.circuit_breaker.failure_percent": 100},
        [
            (
                "breaker-all-must-fail",
                "contracts[payments-api].policy.circuit_breaker.failure_percent",
                wording("one-success-in-the-window"),
                wording("use-less-such-as", 50),
            )
        ],
    ),
    (
        {"contracts.0.policy.circuit_breaker.alert_after_seconds": 60},
        [
            (
                "breaker-alert-never",
                "contracts[payments-api].policy.circuit_breaker.alert_after_seconds",
                wording("the-alert-waits-for-s-but", 60, 30),
                "For alerts of your own, use 30 s or less.",
            )
        ],
    ),
    (
        {"contracts.0.policy.circuit_breaker.window_seconds": 3},
        [
            (
                "breaker-window-short",
                "contracts[payments-api].policy.circuit_breaker.window_seconds",
                wording("the-window-is-s-two-attempts", 3, "4,000"),
                wording("use-s-or-more", 4),
            )
        ],
    ),
    (
        {"contracts.0.policy.circuit_breaker.minimum_calls": 3},
        [
            (
                "breaker-one-call",
                "contracts[payments-api].policy.circuit_breaker.minimum_calls",
                wording("one-call-makes-up-to-attempts", 3, 3),
                wording("use-more-than", 3),
            )
        ],
    ),
    (
        {"contracts.0.policy.rate_limit.burst_per_second": 4},
        [
            (
                "burst-below-rate",
                "contracts[payments-api].policy.rate_limit.burst_per_second",
                wording("a-second-are-a-minute-below", 4, 240, 300),
                wording("use-or-more", 5),
            )
        ],
    ),
    (
        {"contracts.0.policy.rate_limit.burst_per_second": 400},
        [
            (
                "burst-above-rate",
                "contracts[payments-api].policy.rate_limit.burst_per_second",
                wording("a-second-are-more-than-in", 400, 300),
                wording("use-less-than", 300),
            )
        ],
    ),
    (
        {"contracts.0.policy.rate_limit.daily_quota": 1000000},
        [
            (
                "quota-unreachable",
                "contracts[payments-api].policy.rate_limit.daily_quota",
                wording("a-minute-are-a-day-the", 300, "432,000", "1,000,000"),
                wording("use-less-than-or-leave-the", "432,000"),
            )
        ],
    ),
    (
        {"contracts.0.policy.rate_limit.daily_quota": 6000},
        [
            (
                "quota-in-minutes",
                "contracts[payments-api].policy.rate_limit.daily_quota",
                wording("at-a-minute-last-minutes", 300, "6,000", 20),
                wording("raise-the-quota-or-lower-the"),
            )
        ],
    ),
    (
        {"contracts.0.policy.rate_limit.daily_quota": 50000},
        [
            (
                "quota-below-load",
                "contracts[payments-api].policy.rate_limit.daily_quota",
                wording("calls-a-minute-are-in-eight", 120, "57,600", "50,000"),
                wording("raise-the-quota-or-correct-the"),
            )
        ],
    ),
    (
        {"contracts.0.policy.rate_limit.requests_per_minute": 100},
        [
            (
                "limit-below-load",
                "contracts[payments-api].policy.rate_limit.requests_per_minute",
                wording("calls-a-minute-are-expected-but", 120, 100),
                wording("allow-more-than-or-correct-the", 120),
            )
        ],
    ),
    (
        {"contracts.0.policy.rate_limit.provider_requests_per_minute": 200},
        [
            (
                "limit-above-provider",
                "contracts[payments-api].policy.rate_limit.requests_per_minute",
                wording("a-minute-are-allowed-but-the", 300, 200),
                wording("use-or-less", 200),
            )
        ],
    ),
    (
        {"contracts.0.policy.rate_limit.provider_requests_per_minute": 600},
        [
            (
                "retries-above-provider",
                "contracts[payments-api].policy.rate_limit.requests_per_minute",
                wording("with-retries-a-minute-become", 2, 300, 900, 600),
                wording("use-a-minute-or-fewer-retries", 200),
            )
        ],
    ),
    (
        {"contracts.0.errors": [{"status": "5xx", "action": "retry_with_backoff"}]},
        [
            (
                "limit-unhandled",
                "contracts[payments-api].policy.rate_limit.requests_per_minute_action",
                wording("calls-beyond-the-limit-get-but", 429),
                wording("add-with-back-off-as-retry", 429),
            )
        ],
    ),
    (
        {"contracts.0.policy.rate_limit.requests_per_minute_action": "wait"},
        [
            (
                "wait-above-total",
                "contracts[payments-api].policy.rate_limit.requests_per_minute_action",
                wording("a-call-may-wait-up-to", "60,000", "8,000"),
                wording("reject-with-retry-after"),
            )
        ],
    ),
    (
        {"overview.type": "synchronous", "contracts.0.protocol": "file"},
        [
            (
                "protocol-unfit",
                "contracts[payments-api].protocol",
                wording("the-integration-is-synchronous"),
                wording("correct-one-of-the-two"),
            )
        ],
    ),
    (
        {"overview.type": "file_based"},
        [
            (
                "file-contract-missing",
                "contracts",
                wording("the-integration-is-file-based"),
                wording("add-one-with-the-protocol-file"),
            )
        ],
    ),
    (
        {"contracts.0.provider": "order-service"},
        [
            (
                "same-system-twice",
                "contracts[payments-api].provider",
                wording("order-service-is-both-consumer"),
                wording("name-the-other-system"),
            )
        ],
    ),
    (
        {"contracts.0.operations.0.headers": [{"name": "X-Idempotency-Key"}]},
        [
            (
                "idempotency-header-twice",
                "contracts[payments-api].idempotency_header",
                wording("the-contract-says-idempotency"),
                wording("use-one-name"),
            )
        ],
    ),
    (
        {"contracts.0.idempotency_header": None},
        [
            (
                "idempotency-header-unstated",
                "contracts[payments-api].idempotency_header",
                wording("an-operation-sends-idempotency"),
                "State Idempotency-Key.",
            )
        ],
    ),
    (
        {"contracts.0.operations.0.headers": [{"name": "Accept"}]},
        [
            (
                "idempotency-header-unsent",
                "contracts[payments-api].idempotency_header",
                wording("create-payment-does-not-send"),
                wording("add-idempotency-key-to-its"),
            )
        ],
    ),
    (
        {"contracts.0.idempotent": False},
        [
            (
                "idempotency-denied",
                "contracts[payments-api].idempotent",
                wording("says-no-yet-idempotency-key-is"),
                wording("correct-one-of-the-two"),
            )
        ],
    ),
    (
        {"contracts.0.authentication": {"type": "none"}},
        [
            (
                "authentication-none",
                "contracts[payments-api].authentication.type",
                wording("calls-carry-no-credential"),
                wording("choose-a-method-or-say-why"),
            )
        ],
    ),
    (
        {"contracts.0.authentication.type": "basic"},
        [
            (
                "authentication-basic",
                "contracts[payments-api].authentication.type",
                wording("the-password-travels-with"),
                wording("prefer-tokens-or-mutual-tls"),
            )
        ],
    ),
    (
        {"contracts.0.authentication.header": "X-Token"},
        [
            (
                "authentication-header",
                "contracts[payments-api].authentication.header",
                wording("x-token-is-not-how-bearer"),
                "Write Authorization: Bearer <token>.",
            )
        ],
    ),
    (
        {"contracts.0.authentication.scopes": []},
        [
            (
                "scopes-missing",
                "contracts[payments-api].authentication.scopes",
                wording("no-scopes-are-listed"),
                wording("list-what-the-token-must-allow"),
            )
        ],
    ),
    (
        {"contracts.0.authentication.rotation_period": "P730D"},
        [
            (
                "rotation-slow",
                "contracts[payments-api].authentication.rotation_period",
                wording("credentials-change-every-days", 730),
                wording("change-them-every-days-such-as", 90),
            )
        ],
    ),
    (
        {"contracts.0.base_urls.0.url": "http://payments.example.com"},
        [
            (
                "plain-http",
                "contracts[payments-api].base_urls[production].url",
                "http://payments.example.com is not encrypted.",
                "Use https://.",
            )
        ],
    ),
    (
        {"contracts.0.base_urls.0.url": "https://payments.staging.example.com/v1/"},
        [
            (
                "base-url-shared",
                "contracts[payments-api].base_urls",
                "2 environments use https://payments.staging.example.com/v1.",
                wording("give-each-environment-its-own"),
            )
        ],
    ),
    (
        {"contracts.0.errors.0.action": None},
        [
            (
                "error-row-incomplete",
                "contracts[payments-api].errors[400].action",
                wording("the-action-is-not-stated"),
                wording("state-the-action"),
            )
        ],
    ),
    (
        {"contracts.0.errors.0": {"status": "503-504", "action": "fail_fast"}},
        [
            (
                "error-rows-overlap",
                "contracts[payments-api].errors",
                wording("the-rows-and-xx-all-cover", "503-504", 503),
                wording("give-a-row-of-its-own", 503),
            )
        ],
    ),
    (
        {"contracts.0.errors.0.action": "retry_with_backoff"},
        [
            (
                "error-action-unfit",
                "contracts[payments-api].errors[400].action",
                wording("means-that-the-request-is", 400),
                wording("choose-fix-the-request-or"),
            )
        ],
    ),
    (
        {"contracts.0.authentication.type": "api_key"},
        [
            (
                "refresh-impossible",
                "contracts[payments-api].errors",
                wording("refreshes-credentials-api-key", 401),
                wording("use-alert-and-stop"),
            )
        ],
    ),
    (
        {"contracts.0.errors.2": {"status": "404", "action": "check_resource"}},
        [
            (
                "errors-uncovered",
                "contracts[payments-api].errors",
                wording("not-covered", 403),
                wording("add-rows-for-them"),
            )
        ],
    ),
    (
        {"contracts.0.errors.0.status": "UNAVAILABLE"},
        [
            (
                "error-codes-foreign",
                "contracts[payments-api].errors",
                wording("unavailable-does-not-occur"),
                wording("write-statuses-such-as", 503),
            )
        ],
    ),
    (
        {"contracts.0.definition": {"exchange": "orders"}},
        [
            (
                "definition-foreign",
                "contracts[payments-api].definition.exchange",
                wording("belongs-to-amqp-but-the"),
                wording("remove-it-or-correct-the-2"),
            )
        ],
    ),
    (
        {"contracts.0.definition": {"proto": "message Order { optional string id = 1; }"}},
        [
            (
                "proto-empty",
                "contracts[payments-api].definition.proto",
                wording("no-service-with-an-rpc-is"),
                wording("add-a-service-and-its-methods"),
            )
        ],
    ),
    (
        {"contracts.0.definition": {"graphql": "type Order { id: ID! }"}},
        [
            (
                "graphql-empty",
                "contracts[payments-api].definition.graphql",
                wording("holds-no-query-mutation-or"),
                wording("paste-the-schema-or-the"),
            )
        ],
    ),
    (
        {"contracts.0.definition": {"file_pattern": "settlement.csv"}},
        [
            (
                "file-name-fixed",
                "contracts[payments-api].definition.file_pattern",
                wording("settlement-csv-is-the-same-for"),
                wording("put-or-a-number-into"),
            )
        ],
    ),
    (
        {"contracts.0.operations.0.path": "/payments/{id"},
        [
            (
                "path-form",
                "contracts[payments-api].operations[create-payment].path",
                wording("payments-id-has-an-unbalanced"),
                "Write parameters as {paymentId}.",
            )
        ],
    ),
    (
        {
            "contracts.0.operations": [
                {
                    "name": "a",
                    "method": "POST",
                    "path": "/payments",
                    "headers": [{"name": "Idempotency-Key"}],
                    "responses": [{"status": 201}],
                    "request_schema": "{}",
                },
                {
                    "name": "b",
                    "method": "POST",
                    "path": "/payments",
                    "headers": [{"name": "Idempotency-Key"}],
                    "responses": [{"status": 201}],
                    "request_schema": "{}",
                },
            ]
        },
        [
            (
                "operation-twice",
                "contracts[payments-api].operations",
                wording("post-payments-is-described", 2),
                wording("merge-them-or-correct-a-path"),
            )
        ],
    ),
    (
        {"contracts.0.operations.0.method": "GET"},
        [
            (
                "body-unexpected",
                "contracts[payments-api].operations[create-payment].request_schema",
                wording("get-has-a-request-body"),
                wording("move-it-to-the-query-or"),
            )
        ],
    ),
    (
        {"contracts.0.operations.0.request_schema": None},
        [
            (
                "body-missing",
                "contracts[payments-api].operations[create-payment].request_schema",
                wording("post-has-no-request-schema"),
                wording("add-the-schema-and-an-example"),
            )
        ],
    ),
    (
        {"contracts.0.operations.0.responses": []},
        [
            (
                "answer-missing",
                "contracts[payments-api].operations[create-payment].responses",
                wording("no-answer-is-stated"),
                wording("add-one-such-as-with-its", 201),
            )
        ],
    ),
    (
        {"contracts.0.operations.0.responses": [{"status": 404}]},
        [
            (
                "answer-is-failure",
                "contracts[payments-api].operations[create-payment].responses",
                wording("is-not-a-success-status", 404),
                wording("move-it-to-the-error-table"),
            )
        ],
    ),
    (
        {"contracts.0.operations.0.responses.0.status": 204},
        [
            (
                "answer-body-unexpected",
                "contracts[payments-api].operations[create-payment].responses",
                wording("has-no-body", 204),
                wording("use-or-remove-the-body", 200),
            )
        ],
    ),
    (
        {"events.0.example": '{"id": "1",\n}'},
        [
            (
                "json-unreadable",
                "events[payment.CAPTURED].example",
                wording("is-not-json-line-column-a", 1, 11),
                "Remove the comma.",
            )
        ],
    ),
    (
        {"events.0.data_schema": '{"type": "strnig"}'},
        [
            (
                "schema-invalid",
                "events[payment.CAPTURED].data_schema",
                wording("is-not-a-json-schema-type", "2020-12"),
                wording("fix-the-schema-there"),
            )
        ],
    ),
    (
        {"events.0.data_schema": '{"$ref": "https://schemas.example.com/money.json"}'},
        [
            (
                "schema-remote",
                "events[payment.CAPTURED].data_schema",
                "Refers to https://schemas.example.com/money.json.",
                wording("copy-that-definition-under-defs"),
            )
        ],
    ),
    (
        {"events.0.data_schema": '{"properties": {"orderId": {"pattern": "(a+)+$"}}}'},
        [
            (
                "schema-pattern-risky",
                "events[payment.CAPTURED].data_schema",
                "The pattern (a+)+$ has nested repetition.",
                wording("write-it-without-that"),
            )
        ],
    ),
    (
        {"events.0.data_schema": '{"required": ["customerId"]}'},
        [
            (
                "example-mismatch",
                "events[payment.CAPTURED].example",
                wording("does-not-match-its-schema"),
                wording("correct-the-example-or-the"),
            )
        ],
    ),
    (
        {"events.0.data_schema": '{"$ref": "#"}'},
        [
            (
                "example-unchecked",
                "events[payment.CAPTURED].example",
                wording("is-too-large-or-too-deep"),
                wording("shorten-it"),
            )
        ],
    ),
    (
        {"events.0.example": '{"specversion": "1.0", "id": "1", "source": "/a", "time": "today"}'},
        [
            (
                "event-envelope",
                "events[payment.CAPTURED].example",
                wording("type-is-missing-or-not-text"),
                wording("add-type"),
            ),
            (
                "event-envelope",
                "events[payment.CAPTURED].example",
                wording("time-is-not-an-rfc-3339"),
                wording("write-it-as-2026-01-31t12"),
            ),
        ],
    ),
    (
        {"events.0.source": "https://other.example.com"},
        [
            (
                "event-example-differs",
                "events[payment.CAPTURED].example",
                wording("its-source-is-https-payments"),
                wording("make-both-sources-the-same"),
            )
        ],
    ),
    (
        {"events.0.example": WITHOUT_DATA},
        [
            (
                "event-without-data",
                "events[payment.CAPTURED].example",
                wording("has-no-data-though-a-schema"),
                wording("add-data-that-fits-the-schema"),
            )
        ],
    ),
    (
        {"events.0.type": "PaymentCaptured"},
        [
            (
                "event-type-form",
                "events[payment.CAPTURED].type",
                wording("paymentcaptured-does-not-begin"),
                wording("write-it-like-com-example"),
            )
        ],
    ),
    (
        {"events.0.source": "payment service"},
        [
            (
                "event-source-form",
                "events[payment.CAPTURED].source",
                wording("payment-service-is-not-a-uri"),
                wording("write-an-address-such-as"),
            )
        ],
    ),
    (
        {"events.0.name": "payment captured"},
        [
            (
                "event-name-form",
                "events[payment captured].name",
                wording("payment-captured-is-not-of-the"),
                wording("write-it-like-order-placed"),
            )
        ],
    ),
    (
        {"topics.0.dead_letter": "nowhere"},
        [
            (
                "dead-letter-unknown",
                "topics[payments.events].dead_letter",
                wording("nowhere-is-not-among-the"),
                wording("describe-it-there-with-its"),
            )
        ],
    ),
    (
        {"topics.1.dead_letter": "payments.events"},
        [
            (
                "dead-letter-itself",
                "topics[payments.events].dead_letter",
                wording("circular-dead-letter-destinations-payments"),
                wording("end-the-circle"),
            ),
            (
                "dead-letter-itself",
                "topics[payments.events.dlq].dead_letter",
                wording("circular-dead-letter-destinations-payments-events"),
                wording("end-the-circle"),
            ),
        ],
    ),
    (
        {"topics.1.retention": "P7D"},
        [
            (
                "dead-letter-retention",
                "topics[payments.events].dead_letter",
                wording("payments-events-dlq-keeps-days", 7, 7),
                wording("keep-dead-letters-longer-than"),
            )
        ],
    ),
    (
        {"topics.1.partitions": 3},
        [
            (
                "queue-partitions",
                "topics[payments.events.dlq].partitions",
                wording("a-queue-has-no-partitions", 3),
                wording("make-it-a-topic-or-use", 1),
            )
        ],
    ),
    (
        {"topics.0.replication_factor": 1},
        [
            (
                "replication-below-rpo",
                "topics[payments.events].replication_factor",
                wording("there-is-only-one-replica-but", 0),
                wording("use-replicas-or-a-longer-rpo", 3),
            )
        ],
    ),
    (
        {"topics.0.retention": "PT10M"},
        [
            (
                "retention-below-rto",
                "topics[payments.events].retention",
                wording("messages-are-kept-for-minutes", 10, 15),
                wording("keep-them-for-longer-than-the"),
            )
        ],
    ),
    (
        {"topology.queue": "payments-events"},
        [
            (
                "topology-name-unknown",
                "topology.queue",
                wording("payments-events-is-not-among"),
                wording("use-a-topics-name-or-describe"),
            )
        ],
    ),
    (
        {"ordering.0.topic": "payment.events"},
        [
            (
                "ordering-topic-unknown",
                "ordering[payment.events].topic",
                wording("payment-events-is-not-among"),
                wording("correct-the-name-or-describe"),
            )
        ],
    ),
    (
        {"ordering.0.topic": "payments.events.dlq"},
        [
            (
                "ordering-uncovered",
                "topics[payments.events].name",
                wording("nothing-is-said-of-the-order"),
                wording("add-it-to-the-ordering-section"),
            )
        ],
    ),
    (
        {"topics.0.key": None},
        [
            (
                "strict-without-key",
                "ordering[payments.events].guarantee",
                wording("payments-events-has-partitions", 12),
                wording("state-the-topics-key-use", 1),
            )
        ],
    ),
    (
        {"ordering.0.scope": "customerId"},
        [
            (
                "strict-scope-differs",
                "ordering[payments.events].scope",
                wording("the-order-is-promised-per"),
                wording("make-them-the-same"),
            )
        ],
    ),
    (
        {"ordering.0.scope": None},
        [
            (
                "strict-scope-missing",
                "ordering[payments.events].scope",
                wording("strict-order-but-not-within"),
                wording("state-it-such-as-tenantid"),
            )
        ],
    ),
    (
        {"ordering.0.notes": None},
        [
            (
                "strict-with-dead-letters",
                "ordering[payments.events].notes",
                wording("a-message-that-is-set-aside"),
                wording("say-in-the-notes-how-that-2"),
            )
        ],
    ),
    (
        {"topics.0.kind": "queue", "ordering.0.notes": None},
        [
            (
                "strict-on-queue",
                "ordering[payments.events].guarantee",
                wording("payments-events-is-a-queue-its"),
                wording("say-in-the-notes-how-that"),
            )
        ],
    ),
    (
        {"ordering.0.guarantee": "best_effort", "ordering.0.notes": "FIFO queue"},
        [
            (
                "fifo-without-order",
                "ordering[payments.events].notes",
                wording("says-fifo-but-the-order-is"),
                wording("say-which-of-the-two-is"),
            )
        ],
    ),
    (
        {"deduplication": {"strategy": "none"}},
        [
            (
                "deduplication-none",
                "deduplication.strategy",
                wording("a-message-delivered-twice"),
                wording("choose-a-strategy-or-say-why"),
            )
        ],
    ),
    (
        {"deduplication.window": "P1D"},
        [
            (
                "deduplication-window-short",
                "deduplication.window",
                wording("ids-are-kept-for-day-but", 1, 14),
                wording("use-p14d-or-more"),
            )
        ],
    ),
    (
        {"deduplication.notes": "SELECT from processed_events, process, then INSERT."},
        [
            (
                "check-then-insert",
                "deduplication.notes",
                wording("the-id-is-looked-up-first"),
                wording("insert-it-first"),
            )
        ],
    ),
    (
        {"deduplication.strategy": "idempotency_key", "contracts.0.idempotency_header": None},
        [
            (
                "deduplication-key-missing",
                "deduplication.strategy",
                wording("no-contract-names-an"),
                wording("name-it-in-the-contract"),
            )
        ],
    ),
    (
        {"consistency.max_lag_seconds": None},
        [
            (
                "lag-unstated",
                "consistency.max_lag_seconds",
                wording("eventual-but-not-within-what"),
                wording("state-it-such-as-s", 60),
            )
        ],
    ),
    (
        {"consistency.model": "strong"},
        [
            (
                "strong-with-lag",
                "consistency.model",
                wording("strong-but-a-lag-of-s", 60),
                wording("choose-eventual-or-remove-the"),
            )
        ],
    ),
    (
        {"consistency.max_lag_seconds": 5},
        [
            (
                "lag-below-retries",
                "consistency.max_lag_seconds",
                wording("a-lag-of-at-most-s", 5, "8,000"),
                wording("allow-more-lag-or-less-time"),
            )
        ],
    ),
    (
        {"saga.orchestrator": None},
        [
            (
                "orchestrator-missing",
                "saga.orchestrator",
                wording("the-steps-have-nobody-who"),
                wording("name-the-service-that-undoes"),
            )
        ],
    ),
    (
        {"saga.steps": [{"name": "Pay", "service": "a", "action": "b", "compensation": "c"}]},
        [
            (
                "saga-single-step",
                "saga.steps",
                wording("one-step-has-nothing-before-it"),
                wording("add-the-other-steps-or-leave"),
            )
        ],
    ),
    (
        {"topics.1.name": "payments.events"},
        [("key-twice", "topics", wording("payments-events-is-the-name-of"), wording("rename-or-merge-them"))],
    ),
    (
        {"contracts.0.provider": "ledger"},
        [
            (
                "contract-party-unknown",
                "contracts[payments-api].provider",
                wording("ledger-is-not-a-party-of"),
                wording("add-it-to-the-parties-or"),
            )
        ],
    ),
    (
        {"overview.type": "synchronous", "contracts.0.consumer": "payment-service"},
        [
            (
                "contract-role-differs",
                "contracts[payments-api].consumer",
                wording("payment-service-is-the"),
                wording("swap-the-sides-or-correct-the"),
            )
        ],
    ),
    (
        {"events.0.published_by": "shop"},
        [
            (
                "publisher-unknown",
                "events[payment.CAPTURED].published_by",
                wording("shop-is-not-a-party-of"),
                wording("correct-the-name-or-add-the"),
            )
        ],
    ),
    (
        {"events.0.published_by": "order-service", "topics.1.producer": "payment-service"},
        [
            (
                "event-without-topic",
                "events[payment.CAPTURED].published_by",
                wording("order-service-produces-none-of"),
                wording("describe-the-topic-it-writes"),
            )
        ],
    ),
    (
        {"parties.1.team": "checkout"},
        [("parties-one-team", "parties", wording("checkout-is-on-both-sides"), wording("leave-it-if-it-is-so"))],
    ),
    (
        {"parties.0.system": "order-servcie"},
        [
            (
                "system-unknown",
                "parties[order-servcie].system",
                wording("order-servcie-is-not-in-the"),
                wording("correct-it-or-have-the-system"),
            )
        ],
    ),
    (
        {"parties.0.team": "chekout"},
        [
            (
                "team-unknown",
                "parties[order-service].team",
                wording("chekout-is-not-in-the-catalog"),
                wording("correct-it-or-have-the-team"),
            )
        ],
    ),
    (
        {"parties.0.team": "payments", "parties.1.team": "checkout"},
        [
            (
                "team-not-owner",
                "parties[order-service].team",
                "order-service belongs to checkout, not payments. A lead of checkout signs for it.",
                "Write checkout, or ask an administrator to correct the catalogue.",
            ),
            (
                "team-not-owner",
                "parties[payment-service].team",
                "payment-service belongs to payments, not checkout. A lead of payments signs for it.",
                "Write payments, or ask an administrator to correct the catalogue.",
            ),
        ],
    ),
    (
        {"contracts.0.base_urls.0.environment": "prod"},
        [
            (
                "environment-unknown",
                "contracts[payments-api].base_urls[prod].environment",
                wording("prod-is-not-in-the-catalog"),
                wording("correct-it-or-have-the"),
            )
        ],
    ),
    (
        {"contracts.0.base_urls.0.environment": None},
        [
            (
                "environment-unnamed",
                "contracts[payments-api].base_urls[#1].environment",
                wording("the-environment-is-not-named"),
                wording("name-it-such-as-production"),
            )
        ],
    ),
    (
        {"monitoring.metrics.2.threshold": "9"},
        [
            (
                "latency-alert-never",
                "monitoring.metrics[integration_latency_seconds].threshold",
                wording("the-alert-waits-for-more-than", "9,000", "8,000"),
                wording("use-less-than-ms", "8,000"),
            )
        ],
    ),
    (
        {"monitoring.metrics.4.threshold": "0"},
        [
            (
                "dead-letter-page",
                "monitoring.metrics[integration_dlq_depth].threshold",
                wording("a-single-dead-letter-raises-an"),
                wording("raise-the-threshold-or-lower"),
            )
        ],
    ),
    (
        {
            "monitoring.metrics.0": {
                "name": "integration_requests_total",
                "type": "counter",
                "condition": "above",
                "threshold": "100",
                "lasting": "PT5M",
                "severity": "low",
            }
        },
        [
            (
                "counter-alert",
                "monitoring.metrics[integration_requests_total].condition",
                wording("the-counter-exceeds-eventually", 100),
                wording("alert-on-its-rate-as-a"),
            )
        ],
    ),
    (
        {"monitoring.metrics.1.name": "error rate (%)"},
        [
            (
                "metric-name-form",
                "monitoring.metrics[error rate (%)].name",
                wording("error-rate-holds-other-signs"),
                wording("rename-it"),
            )
        ],
    ),
    (
        {"monitoring.metrics.2.name": "integration_orders_latency_p99_ms"},
        [
            (
                "metric-histogram-p99",
                "monitoring.metrics[integration_orders_latency_p99_ms].name",
                wording("integration-orders-latency-p99-ms"),
                wording("leave-it-a-recording-rule"),
            )
        ],
    ),
    (
        {"monitoring.metrics.3.name": "integration_open"},
        [
            (
                "key-metric-missing",
                "monitoring.metrics",
                wording("nothing-measures-open-circuits"),
                wording("add-a-metric-for-it"),
            )
        ],
    ),
    (
        {"monitoring.alert_routes": []},
        [
            (
                "alert-without-route",
                "monitoring.alert_routes",
                wording("metrics-have-alerts-but-there", 5),
                wording("add-a-route"),
            )
        ],
    ),
    (
        {"monitoring.alert_routes.0.channel": "slack"},
        [
            (
                "nobody-woken",
                "monitoring.alert_routes",
                wording("the-integration-is-critical"),
                wording("add-a-route-by-pagerduty-or"),
            )
        ],
    ),
    (
        {"monitoring.alert_routes.0.channel": "email"},
        [
            (
                "alert-target-form",
                "monitoring.alert_routes[Circuit breaker open by email].target",
                wording("checkout-on-call-is-no-mail"),
                "Write it like checkout@example.com.",
            )
        ],
    ),
    (
        {"monitoring.tracing.headers": ["X-Request-ID"]},
        [
            (
                "traceparent-missing",
                "monitoring.tracing.headers",
                wording("traceparent-is-not-passed-on"),
                wording("add-traceparent"),
            )
        ],
    ),
    (
        {"testing.scenarios.4.title": "Quota"},
        [
            (
                "error-scenario-missing",
                "testing.scenarios",
                wording("no-scenario-tries-rate-limit"),
                wording("add-it-expected-is-handled-and", 429),
            )
        ],
    ),
    (
        {"testing.scenarios.0.kind": "error"},
        [
            (
                "happy-scenario-missing",
                "testing.scenarios",
                wording("all-scenarios-are-failures"),
                wording("add-a-happy-one"),
            )
        ],
    ),
    (
        {"testing.pact.provider": "order-service"},
        [
            (
                "pact-one-side",
                "testing.pact.provider",
                wording("order-service-is-on-both-sides"),
                wording("correct-one-of-the-names"),
            )
        ],
    ),
    (
        {"testing.environments.1.name": "local"},
        [
            (
                "production-untested",
                "testing.environments",
                wording("production-is-not-among-them"),
                wording("add-synthetic-monitoring-in"),
            )
        ],
    ),
    (
        {"events.0.data_schema": '{"properties": {"customerEmail": {"type": "string"}, "phone": {"x-pii": "masked"}}}'},
        [
            (
                "personal-data-unmarked",
                "events[payment.CAPTURED].data_schema",
                wording("customeremail-looks-like"),
                wording("add-x-pii-or-send-an"),
            )
        ],
    ),
    (
        {"contracts.0.operations.0.request_example": '{"orderId": "anna@gmail.com", "card": "4012888888881881"}'},
        [
            (
                "personal-data-example",
                "contracts[payments-api].operations[create-payment].request_example",
                wording("holds-a-mail-address-at-gmail"),
                wording("replace-it-with-made-up"),
            ),
            (
                "personal-data-example",
                "contracts[payments-api].operations[create-payment].request_example",
                wording("contains-what-looks-like-a", 1881),
                wording("replace-it-with-made-up"),
            ),
        ],
    ),
    (
        {"contracts.0.authentication.header": "Authorization: Bearer eyJhbGciOiJIUzI1NiJ9.eyJzdWIiOiIxIn0.x"},
        [
            (
                "secret-in-record",
                "contracts[payments-api].authentication.header",
                wording("holds-what-looks-like-a-real"),
                wording("write-a-placeholder-such-as"),
            )
        ],
    ),
    (
        {"contracts.0.authentication.token_lifetime": "P90D"},
        [
            (
                "token-outlives-key",
                "contracts[payments-api].authentication.token_lifetime",
                wording("a-token-lives-for-days-but", 90, 90),
                wording("use-much-less-than-days-such", 90),
            )
        ],
    ),
    (
        {"contracts.0.authentication.token_lifetime": "P2D"},
        [
            (
                "token-long-lived",
                "contracts[payments-api].authentication.token_lifetime",
                wording("a-leaked-token-works-for-up", 2),
                wording("use-a-day-at-most-such"),
            )
        ],
    ),
    (
        {"contracts.0.policy.environments": []},
        [
            (
                "settings-undistinguished",
                "contracts[payments-api].policy.environments",
                wording("production-and-staging-are"),
                wording("say-what-differs-in-each-or"),
            )
        ],
    ),
    (
        {"sla.error_rate_percent": "50"},
        [
            (
                "breaker-below-normal",
                "contracts[payments-api].policy.circuit_breaker.failure_percent",
                wording("the-breaker-opens-at-of", 50, 50),
                wording("use-much-more-than-or-promise", 50),
            )
        ],
    ),
    (
        {"sla.error_rate_percent": "6"},
        [
            (
                "error-alert-below-promise",
                "monitoring.metrics[integration_error_rate].threshold",
                wording("the-alert-fires-above-but-may", 5, 6),
                wording("use-more-than-2", 6),
            )
        ],
    ),
    (
        {"sla.rto": "PT20S"},
        [
            (
                "alert-after-rto",
                "monitoring.metrics[integration_circuit_open].lasting",
                wording("the-alert-waits-for-seconds", 20, 20),
                wording("alert-after-a-small-part-of"),
            )
        ],
    ),
    (
        {"monitoring.metrics.3.lasting": "PT1M"},
        [
            (
                "circuit-alert-never",
                "monitoring.metrics[integration_circuit_open].lasting",
                wording("the-alert-waits-for-minute-but", 1, 30),
                "For alerts of your own, use 30 s or less.",
            )
        ],
    ),
    (
        {"monitoring.metrics.2.name": "integration_latency_ms"},
        [
            (
                "metric-unit-abbreviated",
                "monitoring.metrics[integration_latency_ms].name",
                "integration_latency_ms counts in ms, not in seconds.",
                wording("count-in-seconds-where-the"),
            )
        ],
    ),
    (
        {"monitoring.metrics.0.name": "integration_orders_requests_total"},
        [
            (
                "metric-of-one-integration",
                "monitoring.metrics",
                wording("a-metric-carries-a-partys"),
                wording("name-it-the-same-everywhere"),
            )
        ],
    ),
    (
        {"sla.rto": "PT4H"},
        [
            (
                "rto-breaks-availability",
                "sla.rto",
                wording("the-integration-may-be-down", 4, "99.95", 21, 36),
                wording("shorten-the-rto-or-promise"),
            )
        ],
    ),
    (
        {"topics.0.replication_factor": None},
        [
            (
                "replication-unstated",
                "topics[payments.events].replication_factor",
                wording("the-rpo-is-but-the-replication", 0),
                wording("state-it", 3),
            )
        ],
    ),
    (
        {"deduplication.window": "PT6S", "topics": []},
        [
            (
                "deduplication-below-retries",
                "deduplication.window",
                wording("ids-are-kept-for-seconds-but", 6, "6,600"),
                wording("use-s-or-more", 7),
            )
        ],
    ),
    (
        {
            "parties": [
                {"role": "consumer", "system": "order-service", "team": "checkout", "contact": "a@example.com"},
                {"role": "provider", "system": "payment-service", "team": "payments", "contact": "b@example.com"},
                {"role": "consumer", "system": "ledger", "team": "payments", "contact": "c@example.com"},
            ]
        },
        [
            (
                "party-unused",
                "parties[ledger].system",
                wording("no-contract-event-or-topic"),
                wording("say-what-it-does-or-take"),
            )
        ],
    ),
    (
        {
            "contracts.0.definition.proto": "message Customer {\n  // masked in logs\n  string phone = 1;\n"
            "  string email = 2;\n  string iban = 3 [debug_redact = true];\n}",
            "contracts.0.definition.graphql": "type Customer {\n  lastName(short: Boolean): String!\n  city: String\n}",
        },
        [
            (
                "personal-data-in-definition",
                "contracts[payments-api].definition.proto",
                wording("email-looks-like-personal-data"),
                wording("mark-it-or-send-an-id"),
            ),
            (
                "personal-data-in-definition",
                "contracts[payments-api].definition.graphql",
                wording("lastname-looks-like-personal"),
                wording("mark-it-or-send-an-id"),
            ),
        ],
    ),
    (
        {"contracts.0.definition.proto": 'syntax = "proto3";\nmessage Order {\n  string id = 1;\n  Money sum = 1;\n}'},
        [
            (
                "proto-invalid",
                "contracts[payments-api].definition.proto",
                wording("line-column-money-is-not", 4, 3),
                wording("declare-it-or-correct-the-name"),
            ),
            (
                "proto-invalid",
                "contracts[payments-api].definition.proto",
                wording("line-column-the-number-of-sum", 4, 15, 1),
                wording("give-it-a-number-of-its", 2),
            ),
        ],
    ),
    (
        {
            "contracts.0.definition.proto": 'syntax = "proto3";\nimport "shop/money.proto";\n'
            "service S { rpc M (Id) returns (shop.Money); }\nmessage Id {}"
        },
        [
            (
                "proto-import-missing",
                "contracts[payments-api].definition.proto",
                wording("line-column-shop-money-proto", 2, 8),
                wording("copy-what-you-use-of-it"),
            ),
        ],
    ),
    (
        {"contracts.0.definition.graphql": "type Query {\n  order(id: ID!): Ordre\n}"},
        [
            (
                "graphql-invalid",
                "contracts[payments-api].definition.graphql",
                wording("line-column-unknown-type-ordre", 2, 19),
                wording("fix-the-graphql-there"),
            ),
        ],
    ),
    (
        {"contracts.0.definition": {"exchange": "orders", "exchange_type": "direct", "routing_key": "order.*"}},
        [
            (
                "routing-unfit",
                "contracts[payments-api].definition.routing_key",
                wording("order-is-a-pattern-and-a"),
                wording("write-the-key-itself-or-use"),
            ),
        ],
    ),
    (
        {"contracts.0.protocol": "amqp", "contracts.0.definition": {"exchange": "orders", "routing_key": "order.*"}},
        [
            (
                "exchange-type-missing",
                "contracts[payments-api].definition.exchange_type",
                wording("how-orders-passes-messages-on"),
                wording("state-it-such-as-topic"),
            ),
        ],
    ),
    (
        {"contracts.0.definition": {"file_pattern": "in/settlement-{date.csv"}},
        [
            (
                "file-pattern-invalid",
                "contracts[payments-api].definition.file_pattern",
                wording("in-in-settlement-date-csv"),
                wording("close-the-placeholder-or"),
            ),
            (
                "file-pattern-invalid",
                "contracts[payments-api].definition.file_pattern",
                wording("in-in-settlement-date-csv-it"),
                wording("put-the-folder-into-the"),
            ),
        ],
    ),
    (
        {"contracts.0.definition": {"file_pattern": "settlement-{date}.json.gz", "file_format": "csv"}},
        [
            (
                "file-format-unfit",
                "contracts[payments-api].definition.file_format",
                "settlement-{date}.json.gz ends in .json.",
                wording("correct-the-name-or-the-format"),
            ),
        ],
    ),
    (
        {"contracts.0.definition": {"file_format": "json", "delimiter": "comma", "file_encoding": "UTF8-LATIN"}},
        [
            (
                "file-text-unfit",
                "contracts[payments-api].definition.file_encoding",
                wording("utf8-latin-is-no-known"),
                wording("write-one-such-as-utf-8"),
            ),
            (
                "file-text-unfit",
                "contracts[payments-api].definition.delimiter",
                wording("json-has-no-delimiter"),
                wording("remove-it-or-correct-the"),
            ),
        ],
    ),
    (
        {"contracts.0.definition.schedule": "61 2 * * * Europe/Amsterdam"},
        [
            (
                "schedule-invalid",
                "contracts[payments-api].definition.schedule",
                wording("is-not-a-cron-expression-2", 61, 2),
                wording("write-minute-hour-day-of-the", 30, 2),
            ),
        ],
    ),
    (
        {"contracts.0.definition.schedule": wording("when-the-ledger-is-closed")},
        [
            (
                "schedule-unread",
                "contracts[payments-api].definition.schedule",
                wording("no-times-can-be-worked-out"),
                wording("write-it-like-daily-at-europe", "02:30"),
            ),
        ],
    ),
    (
        {"contracts.0.definition.schedule": "daily at 02:30"},
        [
            (
                "schedule-zone-missing",
                "contracts[payments-api].definition.schedule",
                wording("it-names-a-time-of-day"),
                wording("add-one-such-as-europe"),
            ),
        ],
    ),
    (
        {"contracts.0.definition": {"proto": "//" * 80_000, "graphql": "#" * 100_000}},
        [
            (
                "source-unchecked",
                f"contracts[payments-api].definition.{name}",
                wording("the-sources-of-this-record-are", "250,000"),
                wording("keep-the-services-and-types"),
            )
            for name in ("proto", "graphql")
        ],
    ),
    (
        {
            "contracts.0.policy.retry.base_delay_ms": 4_000,
            "contracts.0.policy.retry.attempt_timeout_ms": None,
            "contracts.0.policy.environments": [],
        },
        [
            (
                "waits-above-total",
                "contracts[payments-api].policy.timeouts.total_ms",
                wording("the-waits-come-to-ms-more", "9,000", "8,000"),
                wording("raise-the-total-well-above-ms", "9,000"),
            )
        ],
    ),
    (
        {"contracts.0.policy.retry.attempt_timeout_ms": 9, "contracts.0.policy.environments": []},
        [
            (
                "timeout-tiny",
                "contracts[payments-api].policy.retry.attempt_timeout_ms",
                wording("ms-is-below-the-minimum-of", 9),
                wording("use-ms-or-more-such-as", 10, 500),
            )
        ],
    ),
]


@pytest.mark.parametrize(("changes", "said"), SPOILED, ids=[said[0][0] for _, said in SPOILED])
def test_a_rule_says_what_is_wrong_where_and_how_to_mend_it(
    changes: dict[str, Any], said: list[tuple[str, str, str, str]]
) -> None:
    code = said[0][0]
    severity = RULES[code].severity
    assert findings_of(code, changes) == [
        Finding(code, severity, path, message, fix) for code, path, message, fix in said
    ]
    assert findings_of(code, {}) == []


def test_every_rule_has_its_case() -> None:
    of_one_record = set(RULES) - {rule.code for rule in ACROSS}
    assert {said[0][0] for _, said in SPOILED} | {needed.code for needed in TABLE} == of_one_record
