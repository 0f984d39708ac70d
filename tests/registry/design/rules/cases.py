"""For each rule, a record that breaks it."""

from typing import Any

WITHOUT_DATA = (
    '{"specversion": "1.0", "id": "1", "source": "https://payments.example.com/payments", '
    '"type": "com.example.payments.payment.captured"}'
)
COLUMNS = "contracts[payments-api].definition.columns"


def lay_out(*fields):
    columns = [dict(zip(("name", "start", "length"), field, strict=False)) for field in fields]
    return {"contracts.0.definition": {"columns": columns}}


CASES: list[tuple[dict[str, Any], list[tuple[str, str, str, str]]]] = [
    (
        {"overview.purpose": "Take\u200b money."},
        [
            (
                "invisible-characters",
                "overview.purpose",
                "Contains zero width space (U+200B) at character 5.",
                "Delete it, or type the text again.",
            )
        ],
    ),
    (
        {"notes": [{"text": "Later."}]},
        [("note-untitled", "notes[#1].title", "Note title is not stated.", "The note's title. For example: Scope.")],
    ),
    (
        {"notes": [{"title": "Retries", "text": "None."}], "contracts.0.policy.retry.max_retries": None},
        [
            (
                "note-beside-blank",
                "contracts[payments-api].policy.retry.max_retries",
                "The note “Retries” says: “None.”",
                "Enter these values in their fields.",
            )
        ],
    ),
    (
        {"notes": [{"title": "Retries", "text": "| Max retries | 0 |"}]},
        [
            (
                "note-contradicts",
                "contracts[payments-api].policy.retry.max_retries",
                "The note “Retries” says: “Max retries: 0”",
                "Check that the values agree with it.",
            )
        ],
    ),
    (
        {"notes": [{"title": "Flow", "text": "![a](img/flow%201.png) `![b](b.png)` ![c](https://a.example/c.png)"}]},
        [
            (
                "picture-missing",
                "notes[Flow].text",
                "The picture flow 1.png is not attached.",
                "Attach it, or remove it from the note.",
            )
        ],
    ),
    (
        {"answers": [{"about": "overview.gone", "kind": "none"}]},
        [
            (
                "answer-misplaced",
                "answers[overview.gone].about",
                "The record has no such place.",
                "Correct the place, or delete the answer.",
            )
        ],
    ),
    (
        {"attachments": [{"name": "a.pdf", "sha256": "b" * 64}]},
        [
            (
                "attachment-missing",
                "attachments[a.pdf].sha256",
                "a.pdf has not been uploaded.",
                "Attach the file, or remove it.",
            )
        ],
    ),
    (
        {"attachments": [{"name": "a", "sha256": "a" * 64}, {"name": "b", "sha256": "a" * 64}]},
        [
            (
                "attachments-too-large",
                "attachments",
                "The attachments have 60,000,000 bytes; the limit is 50,000,000.",
                "Remove some, and link to them instead.",
            )
        ],
    ),
    (
        {"overview.custom_fields": [{"name": "renewal", "value": "soon"}]},
        [
            (
                "custom-field-invalid",
                "overview.custom_fields[renewal].value",
                "Renewal is not a valid date.",
                "Write a date such as 2027-03-31.",
            )
        ],
    ),
    (
        {"overview.custom_fields": [{"name": "colour", "value": "blue"}]},
        [
            (
                "custom-field-unknown",
                "overview.custom_fields[colour]",
                "colour is not defined.",
                "Clear it, or define the field.",
            )
        ],
    ),
    (
        {"contracts.0.protocol": "soap"},
        [
            (
                "protocol-unchecked",
                "contracts[payments-api].protocol",
                "SOAP operations and faults are not checked or compared.",
                "Attach the WSDL.",
            )
        ],
    ),
    (
        {"overview.criticality": "low", "contracts.0.criticality": "high"},
        [
            (
                "contract-more-critical",
                "contracts[payments-api].criticality",
                "The contract is high, but the integration is low.",
                "Make the integration high.",
            )
        ],
    ),
    (
        {"contracts.0.authentication.second_type": "other"},
        [
            (
                "authentication-unexplained",
                "contracts[payments-api].authentication.details",
                "Authentication details are not stated.",
                "How it works, if the type doesn't say enough. For example: HMAC-SHA256 of the timestamp and the body.",
            )
        ],
    ),
    (
        {"events": [{"name": "paid", "topic": "nowhere"}]},
        [
            (
                "event-topic-unknown",
                "events[paid].topic",
                "nowhere is not among the topics.",
                "Correct the name, or describe the topic.",
            )
        ],
    ),
    (
        {"parties.1.role": "consumer"},
        [("side-missing", "parties", "No party is the provider.", "Add the provider: its system, team and contact.")],
    ),
    (
        {"contracts.0.policy.retry.strategy": "explicit", "contracts.0.policy.retry.delays_ms": [200]},
        [
            (
                "retry-delays-count",
                "contracts[payments-api].policy.retry.delays_ms",
                "1 delay for 2 retries.",
                "Enter a delay for each retry, or set max retries to 1.",
            )
        ],
    ),
    (
        {"contracts.0.policy.retry.delays_ms": [1000, 1000]},
        [
            (
                "retry-delays-unused",
                "contracts[payments-api].policy.retry.delays_ms",
                "The base delay gives waits of 200 ms, 400 ms, not 1 s, 1 s.",
                "Remove the base delay or the listed delays.",
            ),
            (
                "retry-delays-unused",
                "contracts[payments-api].policy.environments[staging].retry.delays_ms",
                "The base delay gives waits of 200 ms, not 1 s, 1 s.",
                "Remove the base delay or the listed delays.",
            ),
        ],
    ),
    (
        {"contracts.0.policy.retry.strategy": "explicit", "contracts.0.policy.retry.delays_ms": [0, 400]},
        [
            (
                "retry-delay-range",
                "contracts[payments-api].policy.retry.delays_ms",
                "Contains 0 s.",
                "Write delays from 1 ms to 1 day.",
            )
        ],
    ),
    (
        {"contracts.0.policy.retry.strategy": "explicit", "contracts.0.policy.retry.delays_ms": [800, 400]},
        [
            (
                "retry-delays-shrink",
                "contracts[payments-api].policy.retry.delays_ms",
                "The wait of 400 ms follows one of 800 ms.",
                "Put the delays in ascending order.",
            )
        ],
    ),
    (
        {"contracts.0.policy.retry.base_delay_ms": None, "contracts.0.policy.environments": []},
        [
            (
                "retry-base-delay",
                "contracts[payments-api].policy.retry.base_delay_ms",
                "Base delay is not stated.",
                "The delay before the first retry. For example: 200.",
            )
        ],
    ),
    (
        {"contracts.0.policy.retry.multiplier": "1"},
        [
            (
                "retry-multiplier",
                "contracts[payments-api].policy.retry.multiplier",
                "Waits are multiplied by 1, so they do not grow.",
                "Choose a multiplier above 1, such as 2, or the fixed strategy.",
            )
        ],
    ),
    (
        {"contracts.0.policy.retry.max_delay_ms": 100},
        [
            (
                "retry-cap-below-base",
                "contracts[payments-api].policy.retry.max_delay_ms",
                "The maximum delay is 100 ms, but the first wait is 200 ms.",
                "Raise the maximum delay or lower the base delay.",
            )
        ],
    ),
    (
        {"contracts.0.policy.retry.jitter": "none"},
        [
            (
                "retry-no-jitter",
                "contracts[payments-api].policy.retry.jitter",
                "All callers wait equally long, so they retry at the same time.",
                "Choose full or equal jitter.",
            )
        ],
    ),
    (
        {"contracts.0.policy.retry.max_retries": 9},
        [
            (
                "retry-many",
                "contracts[payments-api].policy.retry.max_retries",
                "9 retries turn each call into up to 10 calls while the provider is failing.",
                "Use 5 or fewer, and a queue for work that must succeed in the end.",
            )
        ],
    ),
    (
        {"contracts.0.protocol": "grpc", "contracts.0.policy.retry.max_retries": 5},
        [
            (
                "retry-grpc-attempts",
                "contracts[payments-api].policy.retry.max_retries",
                "5 retries are 6 attempts; gRPC makes at most 5.",
                "Use 4 retries or fewer.",
            )
        ],
    ),
    (
        {
            "contracts.0.operations": [
                {"name": "pay", "method": "POST", "path": "/payments", "headers": [{"name": "idempotency-key"}]},
                {"name": "cash-out", "method": "POST", "path": "/cashouts"},
            ]
        },
        [
            (
                "write-without-key",
                "contracts[payments-api].operations",
                "Retried without taking Idempotency-Key, so it may be carried out several times: POST /cashouts.",
                "Add an operation policy with idempotent: no and 0 retries, "
                "or add the header if the provider takes it.",
            )
        ],
    ),
    (
        {"contracts.0.idempotent": False},
        [
            (
                "retry-unsafe",
                "contracts[payments-api].policy.retry.max_retries",
                "POST /payments is not idempotent, but the oldest SDKs retry it up to 2 times, because it has a key.",
                "Remove the idempotency header, or set max retries to 0.",
            ),
            (
                "retry-unsafe",
                "contracts[payments-api].policy.environments[staging].retry.max_retries",
                "POST /payments is not idempotent, but the oldest SDKs retry it once, because it has a key.",
                "Remove the idempotency header, or set max retries to 0.",
            ),
        ],
    ),
    (
        {"contracts.0.policy.retry.retry_on_statuses": [400, 429, 500]},
        [
            (
                "retry-forbidden",
                "contracts[payments-api].policy.retry.retry_on_statuses",
                "400 is retried, but for 400 the error table says “Log, do not retry: fix the request”.",
                "Remove 400 from the list, or change its action in the error table.",
            )
        ],
    ),
    (
        {"contracts.0.policy.retry.retry_on_statuses": [401, 429, 500], "contracts.0.policy.environments": []},
        [
            (
                "retry-credentials",
                "contracts[payments-api].policy.retry.retry_on_statuses",
                "401 is retried up to 2 times and once more with new credentials.",
                "Remove 401 and give it the action “refresh credentials, retry once” in the error table.",
            )
        ],
    ),
    (
        {"contracts.0.policy.retry.retry_on_statuses": [401, 429, 500], "contracts.0.errors.1.action": "fail_fast"},
        [
            (
                "retry-credentials",
                "contracts[payments-api].policy.retry.retry_on_statuses",
                "401 is retried up to 2 times; new credentials are tried once.",
                "Remove 401 and give it the action “refresh credentials, retry once” in the error table.",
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
                "401 is retried once and once more with new credentials.",
                "Remove 401 and give it the action “refresh credentials, retry once” in the error table.",
            )
        ],
    ),
    (
        {"contracts.0.errors.4.action": "fail_fast"},
        [
            (
                "retry-fail-fast",
                "contracts[payments-api].policy.retry.retry_on_statuses",
                "Calls that get 500 are retried until the breaker opens.",
                "Ignore this if it is intended, or remove them from the list.",
            )
        ],
    ),
    (
        {"contracts.0.errors.0": {"status": "200", "action": "retry_with_backoff"}},
        [
            (
                "retry-promised",
                "contracts[payments-api].policy.retry.retry_on_statuses",
                "The error table retries 200, but the SDKs only retry error statuses.",
                "Change the action, unless your own code makes this retry.",
            )
        ],
    ),
    (
        {"contracts.0.policy.retry.retry_on_statuses": [404, 429, 500]},
        [
            (
                "retry-client-error",
                "contracts[payments-api].policy.retry.retry_on_statuses",
                "404 is a client error. Repeating the request doesn't help.",
                "Remove 404, or explain it in the error table.",
            )
        ],
    ),
    (
        {"contracts.0.policy.retry.retry_on_statuses": [202, 429, 500]},
        [
            (
                "retry-success",
                "contracts[payments-api].policy.retry.retry_on_statuses",
                "202 is not an error status.",
                "Remove 202 from the list.",
            )
        ],
    ),
    (
        {"contracts.0.protocol": "amqp"},
        [
            (
                "retry-statuses-without-http",
                "contracts[payments-api].policy.retry.retry_on_statuses",
                "The protocol amqp has no HTTP statuses.",
                "Remove them; use the error table.",
            )
        ],
    ),
    (
        {"contracts.0.policy.timeouts.total_ms": 5000},
        [
            (
                "budget-exceeded",
                "contracts[payments-api].policy.timeouts.total_ms",
                "3 attempts of 2 s and waits of 600 ms come to 6.6 s, more than the total of 5 s.",
                "Raise the total to 6.6 s, shorten the attempts, or make fewer retries.",
            )
        ],
    ),
    (
        {"contracts.0.policy.timeouts.total_ms": 1500},
        [
            (
                "attempt-above-total",
                "contracts[payments-api].policy.retry.attempt_timeout_ms",
                "The attempt timeout of 2 s is longer than the total of 1.5 s.",
                "Lower it to 1.5 s or less, or raise the total.",
            )
        ],
    ),
    (
        {"contracts.0.policy.timeouts.total_ms": 1500},
        [
            (
                "read-above-total",
                "contracts[payments-api].policy.timeouts.read_ms",
                "The read timeout of 2 s is longer than the total of 1.5 s.",
                "Lower it to 1.5 s or less, or raise the total.",
            )
        ],
    ),
    (
        {"contracts.0.policy.timeouts.total_ms": 400},
        [
            (
                "connect-above-total",
                "contracts[payments-api].policy.timeouts.connect_ms",
                "The connect timeout of 500 ms is longer than the total of 400 ms.",
                "Lower it to 400 ms or less, or raise the total.",
            )
        ],
    ),
    (
        {"contracts.0.policy.timeouts.connect_ms": 3000},
        [
            (
                "connect-above-read",
                "contracts[payments-api].policy.timeouts.connect_ms",
                "The connect timeout of 3 s is longer than the read timeout of 2 s.",
                "Lower it; within one network, 500 ms is enough.",
            )
        ],
    ),
    (
        {"contracts.0.policy.retry.attempt_timeout_ms": 1000},
        [
            (
                "attempt-below-read",
                "contracts[payments-api].policy.retry.attempt_timeout_ms",
                "An attempt ends after 1 s, before the read timeout of 2 s.",
                "Raise it to 2 s or more, or lower the read timeout.",
            )
        ],
    ),
    (
        {"sla.latency_p99_ms": 9000},
        [
            (
                "total-below-latency",
                "contracts[payments-api].policy.timeouts.total_ms",
                "Calls end after 8 s, but the promised p99 is 9 s.",
                "Raise it above 9 s, or promise a lower p99.",
            )
        ],
    ),
    (
        {"sla.latency_p99_ms": 2500},
        [
            (
                "attempt-below-latency",
                "contracts[payments-api].policy.retry.attempt_timeout_ms",
                "Attempts end after 2 s, but the promised p99 is 2.5 s.",
                "Raise it above 2.5 s, or promise a lower p99.",
            )
        ],
    ),
    (
        {"contracts.0.expected_requests_per_minute": 30},
        [
            (
                "breaker-never-opens",
                "contracts[payments-api].policy.circuit_breaker.minimum_calls",
                "At 30 calls a minute, a window of 30 s has only 15. The breaker needs 20 calls to open.",
                "Use 7 or a longer window.",
            )
        ],
    ),
    (
        {"contracts.0.policy.circuit_breaker.minimum_calls": None},
        [
            (
                "breaker-minimum-missing",
                "contracts[payments-api].policy.circuit_breaker.minimum_calls",
                "No minimum is stated; common libraries then wait for 100 calls. About 60 are expected in the window.",
                "State it, such as 30.",
            )
        ],
    ),
    (
        {"contracts.0.policy.circuit_breaker.minimum_calls": 1},
        [
            (
                "breaker-hair-trigger",
                "contracts[payments-api].policy.circuit_breaker.minimum_calls",
                "The breaker opens after a single failed call.",
                "Use 2 or more, such as 10.",
            )
        ],
    ),
    (
        {"contracts.0.policy.retry_budget": {"minimum_retries": 3}},
        [
            (
                "retry-budget-incomplete",
                "contracts[payments-api].policy.retry_budget.share_percent",
                "Share is not stated.",
                "Retries allowed in any 10 seconds, as a percentage of the calls in that time. For example: 20.",
            )
        ],
    ),
    (
        {"contracts.0.policy.circuit_breaker.slow_call_threshold_ms": 500},
        [
            (
                "breaker-slow-incomplete",
                "contracts[payments-api].policy.circuit_breaker.slow_calls_percent",
                "Slow calls are not stated.",
                "The circuit breaker opens when this percentage of calls in the window is slow. For example: 80.",
            )
        ],
    ),
    (
        {
            "contracts.0.policy.circuit_breaker.slow_call_threshold_ms": 900,
            "contracts.0.policy.retry.attempt_timeout_ms": 900,
            "contracts.0.policy.environments": [],
        },
        [
            (
                "breaker-slow-unreachable",
                "contracts[payments-api].policy.circuit_breaker.slow_call_threshold_ms",
                "A call is slow after 900 ms, but an attempt ends after 900 ms.",
                "Use less than 900 ms.",
            )
        ],
    ),
    (
        {
            "contracts.0.policy.rate_limit.max_concurrent_calls": 10,
            "contracts.0.expected_requests_per_minute": 6000,
            "sla.latency_p99_ms": 500,
        },
        [
            (
                "concurrency-below-load",
                "contracts[payments-api].policy.rate_limit.max_concurrent_calls",
                "With 6,000 calls a minute that take 500 ms each, 50 run at once. The limit is 10.",
                "Use 50 or more, unless several instances share the traffic.",
            )
        ],
    ),
    (
        {"contracts.0.policy.operations": [{"operation": "export"}]},
        [
            (
                "operation-policy-unmatched",
                "contracts[payments-api].policy.operations[export].operation",
                "The contract has no operation export with a path.",
                "Correct the name, or state the path here.",
            )
        ],
    ),
    (
        {
            "contracts.0.policy.operations": [
                {"operation": "read", "path": "/rpc?action=read", "idempotent": True},
                {"operation": "pay", "path": "/rpc?action=pay"},
            ]
        },
        [
            (
                "operation-policy-ambiguous",
                f"contracts[payments-api].policy.operations[{name}].operation",
                f"Clients can't tell {name} from {other}: both are /rpc, but their policies differ.",
                "Give both the same policy, or different paths.",
            )
            for name, other in (("read", "pay"), ("pay", "read"))
        ],
    ),
    (
        {"contracts.0.base_urls.0.url": "https://example.com/payments"},
        [
            (
                "base-path-repeated",
                "contracts[payments-api].operations",
                "A base URL ends in /payments, so /payments is called as /payments/payments.",
                "Remove /payments from the paths, or from the base URL.",
            )
        ],
    ),
    (
        {"contracts.0.policy.operations": [{"operation": "export", "timeouts": {"read_ms": 60000}}]},
        [
            (
                "read-above-total",
                "contracts[payments-api].policy.operations[export].timeouts.read_ms",
                "The read timeout of 1 min is longer than the total of 8 s.",
                "Lower it to 8 s or less, or raise the total.",
            )
        ],
    ),
    (
        {"contracts.0.policy.circuit_breaker.failure_percent": 100},
        [
            (
                "breaker-all-must-fail",
                "contracts[payments-api].policy.circuit_breaker.failure_percent",
                "One success in the window keeps the breaker closed.",
                "Use less, such as 50.",
            )
        ],
    ),
    (
        {"contracts.0.policy.circuit_breaker.alert_after_seconds": 60},
        [
            (
                "breaker-alert-never",
                "contracts[payments-api].policy.circuit_breaker.alert_after_seconds",
                "The breaker tries again every 30 s, so an alert of your own that waits 1 min may never fire.",
                "Use the generated alert, which allows for this, or wait 30 s at most.",
            )
        ],
    ),
    (
        {"contracts.0.policy.circuit_breaker.window_seconds": 3},
        [
            (
                "breaker-window-short",
                "contracts[payments-api].policy.circuit_breaker.window_seconds",
                "The window is 3 s; two attempts may take 4 s.",
                "Use 4 s or more.",
            )
        ],
    ),
    (
        {"contracts.0.policy.circuit_breaker.minimum_calls": 3},
        [
            (
                "breaker-one-call",
                "contracts[payments-api].policy.circuit_breaker.minimum_calls",
                "One call makes up to 3 attempts; the breaker decides after 3.",
                "Use more than 3.",
            )
        ],
    ),
    (
        {"contracts.0.policy.rate_limit.burst_per_second": 4},
        [
            (
                "burst-below-rate",
                "contracts[payments-api].policy.rate_limit.burst_per_second",
                "A burst of 4 a second allows only 240 calls a minute, but the limit is 300.",
                "Use 5 or more.",
            )
        ],
    ),
    (
        {"contracts.0.policy.rate_limit.burst_per_second": 400},
        [
            (
                "burst-above-rate",
                "contracts[payments-api].policy.rate_limit.burst_per_second",
                "The burst of 400 calls a second is higher than the limit of 300 for a whole minute.",
                "Use less than 300.",
            )
        ],
    ),
    (
        {"contracts.0.policy.rate_limit.daily_quota": 1000000},
        [
            (
                "quota-unreachable",
                "contracts[payments-api].policy.rate_limit.daily_quota",
                "The quota of 1,000,000 is never reached: 300 a minute allows 432,000 calls a day.",
                "Use less than 432,000, or leave the quota out.",
            )
        ],
    ),
    (
        {"contracts.0.policy.rate_limit.daily_quota": 6000},
        [
            (
                "quota-in-minutes",
                "contracts[payments-api].policy.rate_limit.daily_quota",
                "At 300 calls a minute, the daily quota of 6,000 is used up in 20 minutes.",
                "Raise the quota or lower the rate.",
            )
        ],
    ),
    (
        {"contracts.0.policy.rate_limit.quota_time_zone": "UTC"},
        [
            (
                "calendar-day-unused",
                "contracts[payments-api].policy.rate_limit.quota_time_zone",
                "The time zone only applies to a daily quota that the instances share.",
                "Share a daily quota, or leave the time zone out.",
            )
        ],
    ),
    (
        {
            "contracts.0.expected_requests_per_minute": 10,
            "contracts.0.policy.rate_limit.shared_by_instances": True,
            "contracts.0.policy.rate_limit.requests_per_minute": 60,
            "contracts.0.policy.rate_limit.daily_quota": 50000,
            "contracts.0.policy.rate_limit.quota_time_zone": "Asia/Kolkata",
        },
        [
            (
                "shares-small",
                "contracts[payments-api].policy.rate_limit.shared_by_instances",
                "While the registry is unreachable, each instance gets only a few of the 60 calls a minute.",
                "Make these calls from few instances, or let them wait.",
            )
        ],
    ),
    (
        {"contracts.0.policy.rate_limit.shared_by_instances": None},
        [
            (
                "quota-sharing-unstated",
                "contracts[payments-api].policy.rate_limit.shared_by_instances",
                "Unless the instances share the daily quota, each process gets all of it, and again after a restart.",
                "Choose yes or no for “Instances share the limits”.",
            )
        ],
    ),
    (
        {"contracts.0.policy.rate_limit.daily_quota": 50000},
        [
            (
                "quota-below-load",
                "contracts[payments-api].policy.rate_limit.daily_quota",
                "120 calls a minute add up to 57,600 in eight hours, more than the quota of 50,000.",
                "Raise the quota, or correct the expected calls.",
            )
        ],
    ),
    (
        {
            "contracts.0.policy.rate_limit.requests_per_minute": 100,
            "contracts.0.policy.rate_limit.shared_by_instances": True,
        },
        [
            (
                "limit-below-load",
                "contracts[payments-api].policy.rate_limit.requests_per_minute",
                "120 calls a minute are expected, but the limit is 100.",
                "Allow more than 120, or correct the expected calls.",
            )
        ],
    ),
    (
        {"contracts.0.policy.rate_limit.provider_requests_per_minute": 200},
        [
            (
                "limit-above-provider",
                "contracts[payments-api].policy.rate_limit.requests_per_minute",
                "The limit is 300 calls a minute, but the provider accepts only 200.",
                "Use 200 or less.",
            )
        ],
    ),
    (
        {"contracts.0.policy.rate_limit.provider_requests_per_minute": 600},
        [
            (
                "retries-above-provider",
                "contracts[payments-api].policy.rate_limit.requests_per_minute",
                "With 2 retries, 300 calls a minute can become 900. The provider accepts 600.",
                "Use 200 a minute, or fewer retries.",
            )
        ],
    ),
    (
        {"contracts.0.errors": [{"status": "5xx", "action": "retry_with_backoff"}]},
        [
            (
                "limit-unhandled",
                "contracts[payments-api].policy.rate_limit.requests_per_minute_action",
                "Calls beyond the limit get 429, but the error table has no row for it.",
                "Add 429 with “back off as Retry-After says” to the error table.",
            )
        ],
    ),
    (
        {"contracts.0.policy.rate_limit.requests_per_minute_action": "wait"},
        [
            (
                "wait-above-total",
                "contracts[payments-api].policy.rate_limit.requests_per_minute_action",
                "A call may wait up to 1 min for a free slot, but may take 8 s in all.",
                "Reject with Retry-After instead.",
            )
        ],
    ),
    (
        {"overview.type": "synchronous", "contracts.0.protocol": "file"},
        [
            (
                "protocol-unfit",
                "contracts[payments-api].protocol",
                "The integration is synchronous, but the protocol is Files.",
                "Correct one of the two.",
            )
        ],
    ),
    (
        {"overview.type": "synchronous"},
        [
            (
                "type-differs",
                "overview.type",
                "The type is Synchronous, but the record has messages.",
                "Choose Bidirectional.",
            )
        ],
    ),
    (
        {"overview.type": "file_based"},
        [
            (
                "file-contract-missing",
                "contracts",
                "The integration is file-based, but has no contract for files.",
                "Add one with the protocol file.",
            )
        ],
    ),
    (
        {"contracts.0.provider": "order-service"},
        [
            (
                "same-system-twice",
                "contracts[payments-api].provider",
                "order-service is both consumer and provider.",
                "Name the other system.",
            )
        ],
    ),
    (
        {"contracts.0.operations.0.headers": [{"name": "X-Idempotency-Key"}]},
        [
            (
                "idempotency-header-twice",
                "contracts[payments-api].idempotency_header",
                "The contract says Idempotency-Key, an operation says X-Idempotency-Key.",
                "Use one name.",
            )
        ],
    ),
    (
        {"contracts.0.idempotency_header": None},
        [
            (
                "idempotency-header-unstated",
                "contracts[payments-api].idempotency_header",
                "An operation sends Idempotency-Key, but the contract names no idempotency header.",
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
                "create-payment does not send Idempotency-Key.",
                "Add Idempotency-Key to its headers.",
            )
        ],
    ),
    (
        {"contracts.0.idempotent": False},
        [
            (
                "idempotency-denied",
                "contracts[payments-api].idempotent",
                "Marked as not idempotent, but Idempotency-Key is the idempotency header.",
                "Correct one of the two.",
            )
        ],
    ),
    (
        {"contracts.0.authentication": {"type": "none"}},
        [
            (
                "authentication-none",
                "contracts[payments-api].authentication.type",
                "Calls are not authenticated.",
                "Choose a method, or explain why none is needed.",
            )
        ],
    ),
    (
        {"contracts.0.authentication.type": "basic"},
        [
            (
                "authentication-basic",
                "contracts[payments-api].authentication.type",
                "The password is sent with every call.",
                "Prefer tokens or mutual TLS.",
            )
        ],
    ),
    (
        {"contracts.0.authentication.header": "X-Token"},
        [
            (
                "authentication-header",
                "contracts[payments-api].authentication.header",
                "Bearer tokens are not sent in X-Token.",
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
                "Nothing is listed under Scopes.",
                "The scopes the credential needs. For example: payments:write.",
            )
        ],
    ),
    (
        {"contracts.0.authentication.rotation_period": "P730D"},
        [
            (
                "rotation-slow",
                "contracts[payments-api].authentication.rotation_period",
                "Credentials change every 730 days.",
                "Change them every 90 days.",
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
                "Give each environment its own URL.",
            )
        ],
    ),
    (
        {"contracts.0.errors.0.action": None},
        [
            (
                "error-row-incomplete",
                "contracts[payments-api].errors[400].action",
                "Error action is not stated.",
                "What the consumer does. Its client library follows this. "
                "A retry waits as the contract's retries say. For example: Back off as Retry-After says.",
            )
        ],
    ),
    (
        {"contracts.0.errors.0": {"status": "503-504", "action": "fail_fast"}},
        [
            (
                "error-rows-overlap",
                "contracts[payments-api].errors",
                "The rows 503-504 and 5xx all cover 503, but differ.",
                "Give 503 a row of its own.",
            )
        ],
    ),
    (
        {"contracts.0.errors.0.action": "retry_with_backoff"},
        [
            (
                "error-action-unfit",
                "contracts[payments-api].errors[400].action",
                "400 means that the request is wrong, but it is retried.",
                "Choose “fix the request” or “escalate”.",
            )
        ],
    ),
    (
        {"contracts.0.protocol": "grpc"},
        [
            (
                "refresh-in-grpc",
                "contracts[payments-api].errors",
                "401 refreshes credentials, but the SDKs never repeat a gRPC call for that.",
                "Refresh and repeat in your own code, or use “alert and stop”.",
            )
        ],
    ),
    (
        {"contracts.0.authentication.type": "api_key"},
        [
            (
                "refresh-impossible",
                "contracts[payments-api].errors",
                "401 refreshes credentials; API key has no credentials that can be refreshed.",
                "Use “alert and stop”.",
            )
        ],
    ),
    (
        {"contracts.0.errors.2": {"status": "404", "action": "check_resource"}},
        [
            (
                "errors-uncovered",
                "contracts[payments-api].errors",
                "Not covered: 403.",
                "Add rows for them.",
            )
        ],
    ),
    (
        {"contracts.0.errors.0.status": "UNAVAILABLE"},
        [
            (
                "error-codes-foreign",
                "contracts[payments-api].errors",
                "UNAVAILABLE does not occur with rest.",
                "Write statuses such as 503.",
            )
        ],
    ),
    (
        {"contracts.0.definition": {"exchange": "orders"}},
        [
            (
                "definition-foreign",
                "contracts[payments-api].definition.exchange",
                "Belongs to amqp, but the protocol is rest.",
                "Remove it, or correct the protocol.",
            )
        ],
    ),
    (
        {"contracts.0.definition": {"proto": "message Order { optional string id = 1; }"}},
        [
            (
                "proto-empty",
                "contracts[payments-api].definition.proto",
                "Contains no service with an rpc.",
                "Add a service and its methods.",
            )
        ],
    ),
    (
        {"contracts.0.protocol": "graphql", "contracts.0.policy.operations": [{"operation": "search", "path": "/"}]},
        [
            (
                "graphql-requests-unread",
                "contracts[payments-api].idempotent",
                "The settings of search apply to every call of /.",
                "Remove the paths: the SDKs find an operation by its name.",
            )
        ],
    ),
    (
        {
            "contracts.0.protocol": "graphql",
            "contracts.0.idempotent": False,
            "contracts.0.idempotency_header": None,
            "contracts.0.policy.operations": [{"operation": "search", "path": "/", "idempotent": True}],
        },
        [
            (
                "graphql-requests-unread",
                "contracts[payments-api].idempotent",
                "The settings of search apply to every call of /.",
                "Remove the paths: the SDKs find an operation by its name.",
            )
        ],
    ),
    (
        {"contracts.0.protocol": "graphql", "contracts.0.retries_only_queries": True},
        [
            (
                "graphql-setting-ignored",
                "contracts[payments-api].idempotent",
                "Only an operation's type decides whether it is retried, whatever else is marked as safe.",
                "Remove the other answers.",
            )
        ],
    ),
    (
        {"contracts.0.retries_only_queries": True},
        [
            (
                "graphql-setting-ignored",
                "contracts[payments-api].retries_only_queries",
                "It only applies to GraphQL.",
                "Remove it.",
            )
        ],
    ),
    (
        {
            "contracts.0.definition": {"graphql": "type Mutation { pay: ID }"},
            "contracts.0.operations": [{"name": "pay", "graphql_type": "query", "operation_id": "pay"}],
        },
        [
            (
                "graphql-type-differs",
                "contracts[payments-api].operations[pay].graphql_type",
                "In the definition, pay is a mutation.",
                "Correct the type.",
            )
        ],
    ),
    (
        {"contracts.0.definition": {"graphql": "type Order { id: ID! }"}},
        [
            (
                "graphql-empty",
                "contracts[payments-api].definition.graphql",
                "Contains no query, mutation or subscription.",
                "Paste the schema, or the queries used.",
            )
        ],
    ),
    (
        {"contracts.0.definition": {"file_pattern": "settlement.csv"}},
        [
            (
                "file-name-fixed",
                "contracts[payments-api].definition.file_pattern",
                "settlement.csv has no placeholder, so every file has the same name.",
                "Add a placeholder such as {date} or {sequence}.",
            )
        ],
    ),
    (
        {"contracts.0.operations.0.path": "/payments/{id"},
        [
            (
                "path-form",
                "contracts[payments-api].operations[create-payment].path",
                "/payments/{id has an unbalanced brace.",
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
                "POST /payments is described 2 times.",
                "Merge them, or correct a path.",
            )
        ],
    ),
    (
        {"contracts.0.operations.0.method": "GET"},
        [
            (
                "body-unexpected",
                "contracts[payments-api].operations[create-payment].request_schema",
                "GET has a request body.",
                "Move it to the query, or use POST.",
            )
        ],
    ),
    (
        {"contracts.0.operations.0.request_schema": None, "contracts.0.operations.0.request_example": None},
        [
            (
                "body-missing",
                "contracts[payments-api].operations[create-payment].request_example",
                "Request example is not stated.",
                'An example of the request body. For example: {"orderId": "ord_1"}.',
            )
        ],
    ),
    (
        {"contracts.0.operations.0.responses": []},
        [
            (
                "answer-missing",
                "contracts[payments-api].operations[create-payment].responses",
                "Nothing is listed under Responses.",
                "Successful responses.",
            )
        ],
    ),
    (
        {"contracts.0.operations.0.responses": [{"status": 404}]},
        [
            (
                "answer-is-failure",
                "contracts[payments-api].operations[create-payment].responses",
                "404 is not a success status.",
                "Move it to the error responses.",
            )
        ],
    ),
    (
        {"contracts.0.operations.0.responses.0.status": 204},
        [
            (
                "answer-body-unexpected",
                "contracts[payments-api].operations[create-payment].responses",
                "204 has no body.",
                "Use 200, or remove the body.",
            )
        ],
    ),
    (
        {"events.0.example": '{"id": "1",\n}'},
        [
            (
                "json-unreadable",
                "events[payment.CAPTURED].example",
                "Is not JSON: line 1, column 11: illegal trailing comma before end of object.",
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
                "Is not a JSON Schema (2020-12): $.type: 'strnig' is not valid under any of the given schemas",
                "Fix the schema there.",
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
                "Copy that definition under $defs and refer to it there.",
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
                "Write the pattern without nested repetition.",
            )
        ],
    ),
    (
        {"events.0.data_schema": '{"required": ["customerId"]}'},
        [
            (
                "example-mismatch",
                "events[payment.CAPTURED].example",
                "Does not match its schema: $.data: 'customerId' is a required property.",
                "Correct the example or the schema.",
            )
        ],
    ),
    (
        {"events.0.data_schema": '{"properties": {"orderId": {"pattern": "a*b*c*d*"}}}'},
        [
            (
                "example-unchecked",
                "events[payment.CAPTURED].example",
                "Was not checked against the pattern a*b*c*d*, which could take too long.",
                "Check it yourself, or shorten the pattern or the text.",
            )
        ],
    ),
    (
        {"events.0.data_schema": '{"$ref": "#"}'},
        [
            (
                "example-unchecked",
                "events[payment.CAPTURED].example",
                "Is too large or too deep to be checked against its schema.",
                "Shorten it.",
            )
        ],
    ),
    (
        {"events.0.example": '{"specversion": "1.0", "id": "1", "source": "/a", "time": "today"}'},
        [
            (
                "event-envelope",
                "events[payment.CAPTURED].example",
                "type is missing or not text.",
                "Add type.",
            ),
            (
                "event-envelope",
                "events[payment.CAPTURED].example",
                "time is not an RFC 3339 timestamp.",
                "Write it as 2026-01-31T12:00:00Z.",
            ),
        ],
    ),
    (
        {"events.0.source": "https://other.example.com"},
        [
            (
                "event-example-differs",
                "events[payment.CAPTURED].example",
                "Its source is https://payments.example.com/payments, but the event's is https://other.example.com.",
                "Make both sources the same.",
            )
        ],
    ),
    (
        {"events.0.example": WITHOUT_DATA},
        [
            (
                "event-without-data",
                "events[payment.CAPTURED].example",
                "Has no data, although the event has a schema.",
                "Add data that fits the schema.",
            )
        ],
    ),
    (
        {"events.0.type": "PaymentCaptured"},
        [
            (
                "event-type-form",
                "events[payment.CAPTURED].type",
                "PaymentCaptured does not begin with a reversed domain name.",
                "Write it like com.example.orders.order.placed.",
            )
        ],
    ),
    (
        {"events.0.source": "payment service"},
        [
            (
                "event-source-form",
                "events[payment.CAPTURED].source",
                "payment service is not a URI.",
                "Write it like https://orders.example.com/orders.",
            )
        ],
    ),
    (
        {"events.0.name": "payment captured"},
        [
            (
                "event-name-form",
                "events[payment captured].name",
                "payment captured is not of the form entity.action.",
                "Write it like order.placed.",
            )
        ],
    ),
    (
        {"topics.0.dead_letter": "payment.events.dlq"},
        [
            (
                "dead-letter-unknown",
                "topics[payments.events].dead_letter",
                "payment.events.dlq is not among the topics, but a similar name is.",
                "Correct one of them.",
            )
        ],
    ),
    (
        {"topics.1.dead_letter": "payments.events"},
        [
            (
                "dead-letter-itself",
                "topics[payments.events].dead_letter",
                "Circular dead-letter destinations: payments.events → payments.events.dlq → payments.events.",
                "Remove the circular reference.",
            ),
            (
                "dead-letter-itself",
                "topics[payments.events.dlq].dead_letter",
                "Circular dead-letter destinations: payments.events.dlq → payments.events → payments.events.dlq.",
                "Remove the circular reference.",
            ),
        ],
    ),
    (
        {"topics.1.retention": "P7D"},
        [
            (
                "dead-letter-retention",
                "topics[payments.events].dead_letter",
                "payments.events.dlq keeps 7 days, this topic 7 days.",
                "Keep dead letters longer than messages.",
            )
        ],
    ),
    (
        {"topics.1.partitions": 3},
        [
            (
                "queue-partitions",
                "topics[payments.events.dlq].partitions",
                "A queue has no 3 partitions.",
                "Make it a topic, or use 1.",
            )
        ],
    ),
    (
        {"topics.0.replication_factor": 1},
        [
            (
                "replication-below-rpo",
                "topics[payments.events].replication_factor",
                "There is only one replica, but the RPO is 0 s.",
                "Use 3 replicas, or a longer RPO.",
            )
        ],
    ),
    (
        {"topics.0.retention": "PT10M"},
        [
            (
                "retention-below-rto",
                "topics[payments.events].retention",
                "Messages are kept for 10 min, but the integration may be down for 15 min.",
                "Keep them for longer than the RTO.",
            )
        ],
    ),
    (
        {"topology.queue": "payments-events"},
        [
            (
                "topology-name-unknown",
                "topology.queue",
                "payments-events is not among the topics.",
                "Correct the name, or describe the topic.",
            )
        ],
    ),
    (
        {"ordering.0.topic": "payment.events"},
        [
            (
                "ordering-topic-unknown",
                "ordering[payment.events].topic",
                "payment.events is not among the topics.",
                "Correct the name, or describe the topic.",
            )
        ],
    ),
    (
        {"ordering.0.topic": "payments.events.dlq"},
        [
            (
                "ordering-uncovered",
                "topics[payments.events].name",
                "Ordering is not stated for payments.events.",
                "Add it to the ordering section, even if the order is none.",
            )
        ],
    ),
    (
        {"topics.0.key": None, "ordering.0.scope": None},
        [
            (
                "strict-without-key",
                "ordering[payments.events].guarantee",
                "payments.events has 12 partitions and no key.",
                "State the scope or the topic's key, use 1 partition, or choose a weaker guarantee.",
            )
        ],
    ),
    (
        {"ordering.0.scope": "customerId"},
        [
            (
                "strict-scope-differs",
                "ordering[payments.events].scope",
                "The order is promised per customerId, but the key is orderId.",
                "Make them the same.",
            )
        ],
    ),
    (
        {"ordering.0.scope": None},
        [
            (
                "strict-scope-missing",
                "ordering[payments.events].scope",
                "Ordering scope is not stated.",
                "Where the order applies: within a message key, or globally. For example: tenantId.",
            )
        ],
    ),
    (
        {"ordering.0.notes": None},
        [
            (
                "strict-with-dead-letters",
                "ordering[payments.events].notes",
                "A redriven message arrives out of order.",
                "Explain in the notes how this is handled.",
            )
        ],
    ),
    (
        {"topics.0.kind": "queue", "ordering.0.notes": None},
        [
            (
                "strict-on-queue",
                "ordering[payments.events].guarantee",
                "payments.events is a queue; its consumers process messages in parallel.",
                "Explain in the notes how the order is kept.",
            )
        ],
    ),
    (
        {"ordering.0.guarantee": "best_effort", "ordering.0.notes": "FIFO queue"},
        [
            (
                "fifo-without-order",
                "ordering[payments.events].notes",
                "The notes say FIFO, but the order is not strict.",
                "Correct one of the two.",
            )
        ],
    ),
    (
        {"deduplication": {"strategy": "none"}},
        [
            (
                "deduplication-none",
                "deduplication.strategy",
                "A message delivered twice is processed twice.",
                "Choose a strategy, or explain why this is safe.",
            )
        ],
    ),
    (
        {"deduplication.window": "P1D"},
        [
            (
                "deduplication-window-short",
                "deduplication.window",
                "A message retried after 1 day could be processed twice.",
                "Remember IDs for 14 days, as long as payments.events.dlq keeps messages.",
            )
        ],
    ),
    (
        {"deduplication.notes": "SELECT from processed_events, process, then INSERT."},
        [
            (
                "check-then-insert",
                "deduplication.notes",
                "The ID is looked up first and inserted later: two deliveries can both be processed.",
                "Insert it first.",
            )
        ],
    ),
    (
        {"deduplication.strategy": "idempotency_key", "contracts.0.idempotency_header": None},
        [
            (
                "deduplication-key-missing",
                "deduplication.strategy",
                "No contract names an idempotency header.",
                "Name it in the contract.",
            )
        ],
    ),
    (
        {"consistency.max_lag_seconds": None},
        [
            (
                "lag-unstated",
                "consistency.max_lag_seconds",
                "Max lag is not stated.",
                "The longest time until both sides have the same data. For example: 60.",
            )
        ],
    ),
    (
        {"consistency.model": "strong"},
        [
            (
                "strong-with-lag",
                "consistency.model",
                "Consistency is strong, but a lag of 1 min is accepted.",
                "Choose eventual, or remove the lag.",
            )
        ],
    ),
    (
        {"consistency.max_lag_seconds": 5},
        [
            (
                "lag-below-retries",
                "consistency.max_lag_seconds",
                "A lag of at most 5 s is accepted, but a call may take 8 s.",
                "Accept a longer lag, or shorten the timeouts.",
            )
        ],
    ),
    (
        {"saga.orchestrator": None},
        [
            (
                "orchestrator-missing",
                "saga.orchestrator",
                "Orchestrator is not stated.",
                "The service that coordinates the steps. For example: order-service.",
            )
        ],
    ),
    (
        {"saga.steps": [{"name": "Pay", "service": "a", "action": "b", "compensation": "c"}]},
        [
            (
                "saga-single-step",
                "saga.steps",
                "With a single step, there is nothing to undo.",
                "Add the other steps, or leave the saga out.",
            )
        ],
    ),
    (
        {"topics.1.name": "payments.events"},
        [("key-twice", "topics", "payments.events is used twice.", "Rename or merge them.")],
    ),
    (
        {"contracts.0.provider": "ledger"},
        [
            (
                "contract-party-unknown",
                "contracts[payments-api].provider",
                "ledger is not a party of this integration.",
                "Add it to the parties, or correct the name.",
            )
        ],
    ),
    (
        {"overview.type": "synchronous", "contracts.0.consumer": "payment-service"},
        [
            (
                "contract-role-differs",
                "contracts[payments-api].consumer",
                "payment-service is the provider among the parties.",
                "Swap the sides, or correct the role.",
            )
        ],
    ),
    (
        {"events.0.published_by": "shop"},
        [
            (
                "publisher-unknown",
                "events[payment.CAPTURED].published_by",
                "shop is not a party of this integration.",
                "Correct the name, or add the party.",
            )
        ],
    ),
    (
        {"events.0.published_by": "order-service", "topics.1.producer": "payment-service"},
        [
            (
                "event-without-topic",
                "events[payment.CAPTURED].published_by",
                "order-service produces none of the topics.",
                "Describe the topic it writes to.",
            )
        ],
    ),
    (
        {"parties.1.team": "checkout"},
        [("parties-one-team", "parties", "checkout is on both sides.", "Ignore this if it is correct.")],
    ),
    (
        {"parties.0.system": "order-servcie"},
        [
            (
                "system-unknown",
                "parties[order-servcie].system",
                "order-servcie is not in the catalog.",
                "Correct the name. An administrator can add the system under Systems.",
            )
        ],
    ),
    (
        {"parties.0.team": "chekout"},
        [
            (
                "team-unknown",
                "parties[order-service].team",
                "chekout is not in the catalog.",
                "Correct the name. An administrator can add the team under Settings → People and teams.",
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
                "Write checkout, or ask an administrator to correct the catalog.",
            ),
            (
                "team-not-owner",
                "parties[payment-service].team",
                "payment-service belongs to payments, not checkout. A lead of payments signs for it.",
                "Write payments, or ask an administrator to correct the catalog.",
            ),
        ],
    ),
    (
        {"contracts.0.base_urls.0.environment": "prod"},
        [
            (
                "environment-unknown",
                "contracts[payments-api].base_urls[prod].environment",
                "prod is not in the catalog.",
                "Correct the name. An administrator can add the environment under Settings → Environments.",
            )
        ],
    ),
    (
        {"contracts.0.base_urls.0.environment": None},
        [
            (
                "environment-unnamed",
                "contracts[payments-api].base_urls[#1].environment",
                "The environment is not named.",
                "Name it, such as production.",
            )
        ],
    ),
    (
        {"monitoring.metrics.2.threshold": "9"},
        [
            (
                "latency-alert-never",
                "monitoring.metrics[integration_latency_seconds].threshold",
                "The alert fires above 9 s, but every call ends after 8 s.",
                "Use less than 8 s.",
            )
        ],
    ),
    (
        {"monitoring.metrics.4.threshold": "0"},
        [
            (
                "dead-letter-page",
                "monitoring.metrics[integration_dlq_depth].threshold",
                "A single dead letter raises an alert of severity high.",
                "Raise the threshold, or lower the severity.",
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
                "The counter exceeds 100 eventually and never decreases.",
                "Alert on its rate, as a gauge.",
            )
        ],
    ),
    (
        {"monitoring.metrics.1.name": "error rate (%)"},
        [
            (
                "metric-name-form",
                "monitoring.metrics[error rate (%)].name",
                "error rate (%) has characters other than letters, digits and underscores.",
                "Rename it.",
            )
        ],
    ),
    (
        {"monitoring.metrics.0": {"name": "capture_p99_seconds", "type": "histogram"}},
        [
            (
                "metric-histogram-p99",
                "monitoring.metrics[capture_p99_seconds].name",
                "The histogram capture_p99_seconds has all percentiles.",
                "Leave the percentile out of its name.",
            )
        ],
    ),
    (
        {"contracts.0.errors.2.action": "alert_and_stop"},
        [
            (
                "refusal-alert-missing",
                "contracts[payments-api].errors[403].action",
                "403 says “Alert engineering”, but the record has no alert on refused calls.",
                "Add it, and tick it under Alert routing. "
                "It covers 401, 403 and 429 together, or their codes in gRPC and GraphQL.",
            )
        ],
    ),
    (
        {"monitoring.metrics.3.name": "integration_open"},
        [
            (
                "key-metric-missing",
                "monitoring.metrics",
                "No metric for open circuits.",
                "Add a metric for it.",
            )
        ],
    ),
    (
        {"monitoring.alert_routes": []},
        [
            (
                "alert-without-route",
                "monitoring.alert_routes",
                "5 metrics have alerts, but there is no alert route.",
                "Add a route.",
            )
        ],
    ),
    (
        {"monitoring.alert_routes.0.alerts": None, "monitoring.alert_routes.0.condition": "Error rate > 5%"},
        [
            (
                "alert-route-misleading",
                "monitoring.alert_routes[Error rate > 5% by pagerduty].condition",
                "The route also gets 3 alerts of the error budget.",
                "Tick its alerts, or list them in its field “alerts”.",
            )
        ],
    ),
    (
        {"monitoring.alert_routes.0.alerts": ["circuit_open"]},
        [
            (
                "listed-alert-unknown",
                "monitoring.alert_routes[Circuit breaker open by pagerduty].alerts",
                "The record has no alert for “circuit_open”.",
                "Tick the route's alerts again, or complete the metric.",
            )
        ],
    ),
    (
        {
            "monitoring.alert_routes.0.alerts": None,
            "monitoring.alert_routes.0.condition": "Breaker, errors, latency, lag",
        },
        [
            (
                "alert-for-nobody",
                "monitoring.alert_routes",
                "Nobody gets “Dead letters above 50 for 15 minutes” and “Synthetic check failed”.",
                "Add a route, or tick them on a route.",
            )
        ],
    ),
    (
        {
            "monitoring.metrics.4.name": "orders_dlq_depth",
            "sla.availability_percent": None,
            "sla.error_rate_percent": None,
        },
        [
            (
                "alert-for-nobody",
                "monitoring.alert_routes",
                "Nobody gets “orders_dlq_depth above 50 for 15 minutes” and “Synthetic check failed”.",
                "Add a route, or tick them on a route.",
            )
        ],
    ),
    (
        {"monitoring.metrics.2.name": "integration_latency_p99_ms", "monitoring.metrics.2.threshold": "0.8"},
        [
            (
                "latency-alert-estimated",
                "monitoring.metrics[integration_latency_p99_ms].threshold",
                "The latency buckets jump from 500 ms to 1 s, so the alert may fire wrongly.",
                "Use 1 s.",
            )
        ],
    ),
    (
        {"monitoring.metrics.5.unit": "seconds"},
        [
            (
                "alert-unit-unfit",
                "monitoring.metrics[integration_consumer_lag].unit",
                "The threshold counts as the number 1000, not as 1000 seconds.",
                "State how many messages may wait.",
            )
        ],
    ),
    (
        {"monitoring.alert_routes.0.channel": "slack"},
        [
            (
                "nobody-woken",
                "monitoring.alert_routes",
                "The integration is critical, but alerts go only to e-mail and chat.",
                "Add a route by PagerDuty or a webhook.",
            )
        ],
    ),
    (
        {"monitoring.alert_routes.0.channel": "email"},
        [
            (
                "alert-target-form",
                "monitoring.alert_routes[Circuit breaker open by email].target",
                "checkout-on-call is not an e-mail address.",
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
                "traceparent is not forwarded.",
                "Add traceparent.",
            )
        ],
    ),
    (
        {"testing.scenarios.4.title": "Quota"},
        [
            (
                "error-scenario-missing",
                "testing.scenarios",
                "No scenario for “Rate limit exceeded”.",
                "Add it; expected: 429 is handled and the consumer backs off.",
            )
        ],
    ),
    (
        {"testing.scenarios.0.kind": "error"},
        [
            (
                "happy-scenario-missing",
                "testing.scenarios",
                "All scenarios are failures.",
                "Add one for the happy path.",
            )
        ],
    ),
    (
        {"testing.pact.provider": "order-service"},
        [
            (
                "pact-one-side",
                "testing.pact.provider",
                "order-service is both consumer and provider.",
                "Name the other system.",
            )
        ],
    ),
    (
        {"testing.environments.1.name": "local"},
        [
            (
                "production-untested",
                "testing.environments",
                "Production is not among them.",
                "Add synthetic monitoring in production.",
            )
        ],
    ),
    (
        {"events.0.data_schema": '{"properties": {"customerEmail": {"type": "string"}, "phone": {"x-pii": "masked"}}}'},
        [
            (
                "personal-data-unmarked",
                "events[payment.CAPTURED].data_schema",
                "customerEmail looks like personal data and is not marked.",
                'Add "x-pii": "masked in logs" or the like to its property, or send an ID instead.',
            )
        ],
    ),
    (
        {"contracts.0.operations.0.request_example": '{"orderId": "anna@gmail.com", "card": "4012888888881881"}'},
        [
            (
                "personal-data-example",
                "contracts[payments-api].operations[create-payment].request_example",
                "Contains an e-mail address at gmail.com.",
                "Replace it with made-up data, such as anna@example.com.",
            ),
            (
                "personal-data-example",
                "contracts[payments-api].operations[create-payment].request_example",
                "Contains what looks like a payment card number, ending in 1881.",
                "Replace it with made-up data, such as anna@example.com.",
            ),
        ],
    ),
    (
        {"contracts.0.authentication.header": "Authorization: Bearer eyJhbGciOiJIUzI1NiJ9.eyJzdWIiOiIxIn0.x"},
        [
            (
                "secret-in-record",
                "contracts[payments-api].authentication.header",
                "Contains what looks like a real key, token or password.",
                "Write a placeholder such as <token>. If it is real, change it too, because others can read drafts.",
            )
        ],
    ),
    (
        {"overview.purpose": "Refunds go to DE89 3704 0044 0532 0130 00."},
        [
            (
                "possible-secret",
                "overview.purpose",
                "Contains a valid IBAN.",
                "If it is someone's account, write 00 as its check digits.",
            )
        ],
    ),
    (
        {"contracts.0.authentication.token_lifetime": "P90D"},
        [
            (
                "token-outlives-key",
                "contracts[payments-api].authentication.token_lifetime",
                "A token lives for 90 days, but keys change every 90 days.",
                "Use much less than 90 days, such as an hour.",
            )
        ],
    ),
    (
        {"contracts.0.authentication.token_lifetime": "P2D"},
        [
            (
                "token-long-lived",
                "contracts[payments-api].authentication.token_lifetime",
                "A leaked token works for up to 2 days.",
                "Use a day at most, such as an hour.",
            )
        ],
    ),
    (
        {"contracts.0.policy.environments": []},
        [
            (
                "settings-undistinguished",
                "contracts[payments-api].policy.environments",
                "production and staging have the same limits and timeouts.",
                "State the differences, or ignore this if there are none.",
            )
        ],
    ),
    (
        {"sla.error_rate_percent": "50"},
        [
            (
                "breaker-below-normal",
                "contracts[payments-api].policy.circuit_breaker.failure_percent",
                "The breaker opens at 50 % of failures, but the service levels allow 50 %.",
                "Use much more than 50 %, or promise a lower error rate.",
            )
        ],
    ),
    (
        {"sla.error_rate_percent": "6"},
        [
            (
                "error-alert-below-promise",
                "monitoring.metrics[integration_error_rate].threshold",
                "The alert fires above 5 %, but the service levels allow 6 %.",
                "Use more than 6 %.",
            )
        ],
    ),
    (
        {"sla.rto": "PT20S"},
        [
            (
                "alert-after-rto",
                "monitoring.metrics[integration_circuit_open].lasting",
                "The alert waits for 20 s, but the integration may be down for at most 20 s.",
                "Alert well within the RTO, for example after 2 minutes.",
            )
        ],
    ),
    (
        {"monitoring.metrics.3.lasting": "PT1M"},
        [
            (
                "circuit-alert-never",
                "monitoring.metrics[integration_circuit_open].lasting",
                "The breaker tries again every 30 s, so an alert of your own that waits 1 min may never fire.",
                "Use the generated alert, which allows for this, or wait 30 s at most.",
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
                "Use seconds, if the name can still be changed.",
            )
        ],
    ),
    (
        {"monitoring.metrics.0.name": "payments_declined_total"},
        [
            (
                "metric-of-one-integration",
                "monitoring.metrics",
                "With the same metric names everywhere, one dashboard fits all integrations.",
                "Move the system's name from payments_declined_total to a label.",
            )
        ],
    ),
    (
        {"sla.rto": "PT4H"},
        [
            (
                "rto-breaks-availability",
                "sla.rto",
                "The integration may be down for 4 h at a time, but 99.95 % allows 21 min 36 s a month.",
                "Shorten the RTO, or promise a lower availability.",
            )
        ],
    ),
    (
        {"topics.0.replication_factor": None},
        [
            (
                "replication-unstated",
                "topics[payments.events].replication_factor",
                "Replication factor is not stated.",
                "The number of brokers that store each message. For example: 3.",
            )
        ],
    ),
    (
        {"topics.0.retry": {"max_retries": 20, "strategy": "fixed", "base_delay_ms": 86_400_000}},
        [
            (
                "message-retries-outlast-window",
                "topics[payments.events].retry.max_retries",
                "A message is retried for up to 20 days, but IDs are only kept for 14 days.",
                "Keep IDs for longer, or shorten the delays.",
            )
        ],
    ),
    (
        {"topics.0.retry": {"max_retries": 2, "strategy": "fixed", "base_delay_ms": 60_000}},
        [
            (
                "message-retries-outlast-lag",
                "topics[payments.events].retry.max_retries",
                "A message is retried for up to 2 min, but the acceptable lag is 1 min.",
                "Accept a longer lag, or shorten the delays.",
            )
        ],
    ),
    (
        {
            "topics.0.retry": {"max_retries": 3, "strategy": "fixed", "base_delay_ms": 900_000},
            "topics.0.broker": "rabbit",
            "topics.1.broker": "rabbit",
            "topics.0.partitions": 1,
            "consistency.max_lag_seconds": 2_700,
        },
        [
            (
                "message-retries-outlast-ack",
                "topics[payments.events].retry.max_retries",
                "A message waits for up to 45 min. By default, RabbitMQ lets a consumer hold it for 30 min.",
                "Shorten the delays, or raise RabbitMQ's consumer timeout.",
            )
        ],
    ),
    (
        {"deduplication.window": "PT6S", "topics": []},
        [
            (
                "deduplication-below-retries",
                "deduplication.window",
                "IDs are kept for 6 s, but payments-api is retried for up to 6.6 s.",
                "Use 7 s or more.",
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
                "No contract, event or topic names ledger.",
                "Add it to a contract, event or topic, or remove it.",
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
                "email looks like personal data and is not marked.",
                "Mark it, or send an ID instead.",
            ),
            (
                "personal-data-in-definition",
                "contracts[payments-api].definition.graphql",
                "lastName looks like personal data and is not marked.",
                "Mark it, or send an ID instead.",
            ),
        ],
    ),
    (
        {"contracts.0.definition.proto": 'syntax = "proto3";\nmessage Order {\n  string id = 1;\n  Money sum = 1;\n}'},
        [
            (
                "proto-invalid",
                "contracts[payments-api].definition.proto",
                "Line 4, column 3: “Money” is not declared.",
                "Declare it, or correct the name.",
            ),
            (
                "proto-invalid",
                "contracts[payments-api].definition.proto",
                "Line 4, column 15: the number 1 of “sum” belongs to “id”.",
                "Give it a number of its own; 2 is free.",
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
                "Line 2, column 8: shop/money.proto is not in the record.",
                "Copy the parts you use into the source.",
            ),
        ],
    ),
    (
        {"contracts.0.definition.graphql": "type Query {\n  order(id: ID!): Ordre\n}"},
        [
            (
                "graphql-invalid",
                "contracts[payments-api].definition.graphql",
                "Line 2, column 19: unknown type “Ordre”.",
                "Fix the GraphQL there.",
            ),
        ],
    ),
    (
        {"contracts.0.definition": {"exchange": "orders", "exchange_type": "direct", "routing_key": "order.*"}},
        [
            (
                "routing-unfit",
                "contracts[payments-api].definition.routing_key",
                "order.* is a pattern, but a direct exchange compares keys literally.",
                "Write the key itself, or use a topic exchange.",
            ),
        ],
    ),
    (
        {"contracts.0.protocol": "amqp", "contracts.0.definition": {"exchange": "orders", "routing_key": "order.*"}},
        [
            (
                "exchange-type-missing",
                "contracts[payments-api].definition.exchange_type",
                "Exchange type is not stated.",
                "AMQP: how the exchange routes messages. For example: Topic.",
            )
        ],
    ),
    (
        {"contracts.0.definition": {"file_pattern": "in/settlement-{date.csv"}},
        [
            (
                "file-pattern-invalid",
                "contracts[payments-api].definition.file_pattern",
                "In in/settlement-{date.csv “{” has no matching brace.",
                "Close the placeholder, or remove it.",
            ),
            (
                "file-pattern-invalid",
                "contracts[payments-api].definition.file_pattern",
                "In in/settlement-{date.csv it contains a folder.",
                "Move the folder to the location.",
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
                "Correct the name or the format.",
            ),
        ],
    ),
    (
        {"contracts.0.definition": {"file_format": "json", "delimiter": "comma", "file_encoding": "UTF8-LATIN"}},
        [
            (
                "file-text-unfit",
                "contracts[payments-api].definition.file_encoding",
                "UTF8-LATIN is not a known encoding.",
                "Write one such as UTF-8 or ISO-8859-1.",
            ),
            (
                "file-text-unfit",
                "contracts[payments-api].definition.delimiter",
                "JSON has no delimiter.",
                "Remove it, or correct the format.",
            ),
        ],
    ),
    (
        {"contracts.0.definition.schedule": "61 2 * * * Europe/Amsterdam"},
        [
            (
                "schedule-invalid",
                "contracts[payments-api].definition.schedule",
                "61 2 * * * is not a cron expression.",
                "Write minute, hour, day of the month, month, day of the week, such as 30 2 * * *.",
            ),
        ],
    ),
    (
        {"contracts.0.definition": {"file_pattern": "POS_YYYYMMDD_NNN.txt"}},
        [
            (
                "file-pattern-counter",
                "contracts[payments-api].definition.file_pattern",
                "NNN is taken literally.",
                "If it is a counter, write it in braces.",
            ),
        ],
    ),
    (
        {"contracts.0.definition.schedule": "15th and last business day of the month"},
        [
            (
                "schedule-unclear",
                "contracts[payments-api].definition.schedule",
                "A number beside “last” counts business days here, and is no date.",
                "Write “15th of the month; last business day of the month” or "
                "“15th business day of the month; last business day of the month”.",
            ),
        ],
    ),
    (
        {"contracts.0.definition.schedule": "when the ledger is closed"},
        [
            (
                "schedule-unread",
                "contracts[payments-api].definition.schedule",
                "The registry can't read this schedule.",
                "Write it like “daily at 02:30 Europe/Amsterdam” or “monthly on the 25th at 09:00 UTC”.",
            ),
        ],
    ),
    (
        {"contracts.0.definition.schedule": "daily at 02:30"},
        [
            (
                "schedule-zone-missing",
                "contracts[payments-api].definition.schedule",
                "The schedule has no time zone.",
                "Add one such as Europe/Amsterdam, or UTC.",
            ),
        ],
    ),
    (
        {"contracts.0.definition": {"proto": "//" * 80_000, "graphql": "#" * 100_000}},
        [
            (
                "source-unchecked",
                f"contracts[payments-api].definition.{name}",
                "The sources of this record are longer than 250,000 characters together.",
                "Keep the services and types this integration uses.",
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
                "The waits come to 9 s, more than the total of 8 s.",
                "Raise the total well above 9 s, or wait less.",
            )
        ],
    ),
    (
        {"contracts.0.policy.retry.attempt_timeout_ms": 9, "contracts.0.policy.environments": []},
        [
            (
                "timeout-tiny",
                "contracts[payments-api].policy.retry.attempt_timeout_ms",
                "9 ms is below the minimum of common libraries.",
                "Use 10 ms or more, such as 500.",
            )
        ],
    ),
    (
        {"contracts.0.base_urls": [{"environment": "production", "url": "pay.example:443"}]},
        [
            (
                "base-url-form",
                "contracts[payments-api].base_urls[production].url",
                "pay.example:443 is not a URL.",
                "Start with https:// or http://.",
            )
        ],
    ),
    (
        {"contracts.0.authentication": {"type": "basic", "header": "Authorization: Bearer <token>"}},
        [
            (
                "bearer-header-unused",
                "contracts[payments-api].authentication.header",
                "This method sends no Bearer token.",
                "Correct the header, or remove it.",
            )
        ],
    ),
    (
        {"notes": [{"title": "Types", "text": "| type |\n|---|\n| `Deposit|Wager` |"}]},
        [
            (
                "note-text-hidden",
                "notes[Types].text",
                "This text is signed, but Markdown doesn't display it: Wager",
                "Write \\| for a | in a cell, and use or remove link definitions.",
            )
        ],
    ),
    (
        {"events.0.consumed_by": ["mailer"]},
        [
            (
                "event-consumer-unknown",
                "events[payment.CAPTURED].consumed_by",
                "mailer is not in the catalog.",
                "Correct the name, or add the system.",
            )
        ],
    ),
    (
        {"topology.gateway": "Edge Gateway"},
        [
            (
                "middleware-only-in-text",
                "contracts[payments-api].through",
                "The diagram has the gateway Edge Gateway, but the map doesn't.",
                "Name it here if this contract passes through it.",
            )
        ],
    ),
    (
        {"contracts.0.protocol": "file"},
        [
            (
                "file-writer-missing",
                "contracts[payments-api].definition.written_by",
                "The direction of the file is not stated.",
                "Choose the side that writes it.",
            )
        ],
    ),
    (
        lay_out(("A", 1, 2), ("B", 5, 1)),
        [
            (
                "layout-gap",
                f"{COLUMNS}[B].start",
                "No field covers positions 3 to 4, before B.",
                "Correct the start or the length, or add a filler.",
            )
        ],
    ),
    (
        lay_out(("A", 1, 9), ("C", 10, 1), ("B", 5, 1)),
        [
            (
                "layout-overlap",
                f"{COLUMNS}[B].start",
                "B overlaps A at position 5.",
                "Correct the start, the length or the record type.",
            )
        ],
    ),
    (
        lay_out(("A", 1, 2), ("B", 3)),
        [
            (
                "layout-incomplete",
                f"{COLUMNS}[B].start",
                "Start or length is missing in 1 of 2 fields.",
                "State both, so that changes can be compared.",
            )
        ],
    ),
    (
        lay_out(("Filler", 1, 2), ("Spare", 3, 1)),
        [
            (
                "layout-filler",
                f"{COLUMNS}[Spare].filler",
                "This field's name suggests a filler.",
                "Say whether readers ignore it.",
            )
        ],
    ),
    (
        {"saga.steps.0.service": "Edge Gateway"},
        [
            (
                "system-not-party",
                "saga.steps[Reserve].service",
                "Edge Gateway performs a step of the saga, but is not a party, so its team doesn't sign.",
                "A party's team gets access to the integration and its dead letters, and its services to the settings.",
            )
        ],
    ),
    (
        {"saga.steps.0.service": "the warehouse"},
        [
            (
                "name-matches-no-system",
                "saga.steps[Reserve].service",
                "the warehouse matches no system.",
                "Write its name as the catalog does.",
            )
        ],
    ),
    (
        {"contracts.0.definition": {"deadline": "04:00 UTC", "schedule": "after each closing"}},
        [
            (
                "deadline-without-days",
                "contracts[payments-api].definition.deadline",
                "The deadline can't be checked without a readable schedule.",
                "Correct the schedule, or enter only its days, such as Mon-Fri.",
            )
        ],
    ),
    (
        {"contracts.0.protocol": "amqp"},
        [
            (
                "message-retries-in-contract",
                "topics[payments.events].name",
                "An SDK's consumer doesn't apply the retries of the contract payments-api.",
                "State retries for the topic.",
            )
        ],
    ),
]
