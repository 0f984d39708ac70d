"""Requirements for all dialects: any settings can be converted, and every difference is reported."""

import copy
import json
from typing import Any

import pytest
import yaml
from hypothesis import given
from hypothesis import strategies as st

from registry.delivery.document import compile_settings
from registry.design.record import DesignRecord, documents
from registry.design.record.findings import Severity
from registry.design.record.policy import LIVE_PARTS
from registry.design.rules import check
from registry.releases.dialects import DIALECTS, Dialect, Rendering
from registry.releases.dialects.base import NOT_FOR_LIBRARIES, WAIT_SETTINGS, Loss
from tests.registry.design.rules.sample import CATALOG, edit_sample
from tests.registry.releases.dialects.rendering import (
    GRPC,
    NEWER_SETTINGS,
    get_losses,
    parse_yaml,
    render,
    render_sample,
    retry_changes,
)
from tests.strategies import records

NAMES = [dialect.name for dialect in DIALECTS]


@pytest.mark.long("releases")
@given(records())
def test_any_record_is_written_in_every_dialect(record: DesignRecord) -> None:
    served = compile_settings(record, "production")
    before = copy.deepcopy(served)
    for dialect in DIALECTS:
        rendering = render(dialect.name, served)
        assert_readable(dialect, rendering)
        assert all(loss.stated_value and loss.instead.endswith(".") for loss in rendering.losses)
        assert len({(loss.path, loss.instead) for loss in rendering.losses}) == len(rendering.losses)
        ranks = [list(Severity).index(loss.severity) for loss in rendering.losses]
        assert ranks == sorted(ranks)
    assert served == before


def assert_readable(dialect: Dialect, rendering: Rendering) -> None:
    if dialect.media_type == "application/json":
        json.loads(rendering.text)
    elif dialect.media_type == "application/yaml":
        list(yaml.safe_load_all(rendering.text))
    rendering.text.encode()


@pytest.mark.slow
@pytest.mark.parametrize("name", NAMES)
@pytest.mark.parametrize("protocol", ["rest", "grpc"])
def test_no_value_is_dropped_silently(name: str, protocol: str) -> None:
    """If a value is removed, either the file changes, or the value was reported as a difference."""
    # The read timeout differs from that of an attempt, which some dialects use in its absence.
    changes = {"contracts.0.protocol": protocol, "contracts.0.policy.timeouts.read_ms": 1_700, "contracts.0.errors": []}
    changes |= GRPC if protocol == "grpc" else {}
    full = compile_settings(documents.parse(edit_sample(changes | NEWER_SETTINGS)), "production")
    rendering = render(name, full)
    contract = full["contracts"]["payments-api"]
    if any(loss.path == "contracts[payments-api]" for loss in rendering.losses):
        return  # The library doesn't support this protocol, and the differences say so.
    has_no_retries = any(loss.instead.startswith("Makes no retries") for loss in rendering.losses)
    assert has_no_retries is (name in ("dapr", "envoy-gateway") or (name, protocol) == ("kong", "rest"))
    for part in LIVE_PARTS:
        for field in contract[part]:
            path = f"{part}.{field}"
            # Without retries, the call ends with its attempt's shorter timeout.
            if has_no_retries and (part == "retry" or path == "timeouts.total_ms"):
                continue
            if path in NOT_FOR_LIBRARIES or field in WAIT_SETTINGS:
                continue
            without = copy.deepcopy(full)
            del without["contracts"]["payments-api"][part][field]
            changed = render(name, without).text != rendering.text
            is_reported = any(loss.path.endswith((f".{path}", f"].{part}")) for loss in rendering.losses)
            assert changed or is_reported or is_without_effect(path), path


def is_without_effect(path: str) -> bool:
    """Return whether a setting may have no effect because it matches the usual behaviour of libraries."""
    return path in {"circuit_breaker.half_open_calls", "retry.retry_on_network_errors", "retry.jitter"} or (
        path.endswith("_action")
    )


@pytest.mark.parametrize("name", NAMES)
def test_every_dialect_reports_topics_and_tracing_as_losses(name: str) -> None:
    paths = {loss.path for loss in render_sample(name).losses}
    assert {"topics", "tracing"} <= paths


@pytest.mark.parametrize("name", NAMES)
def test_settings_without_contracts_are_an_empty_file(name: str) -> None:
    assert render(name, {"contracts": {}, "topics": {}, "tracing": {}}).losses == ()


@pytest.mark.parametrize("dialect", DIALECTS, ids=NAMES)
def test_every_dialect_explains_how_to_apply_its_file(dialect: Dialect) -> None:
    assert dialect.applies in ("live", "restart")
    assert dialect.how.endswith(".")
    assert documents.parse({"contracts": [{"name": dialect.name}]})  # the name is part of a URL


def test_retries_are_converted_to_attempts_where_needed() -> None:
    """If the first call counts as an attempt, two retries are three attempts."""
    retries = parse_yaml(render_sample("resilience4j"))["resilience4j"]["retry"]["instances"]
    assert retries["payments-api_repeatable"]["maxAttempts"] == 3
    assert (
        parse_yaml(render_sample("dotnet"))["Resilience"]["payments-api_repeatable"]["Retry"]["MaxRetryAttempts"] == 2
    )
    grpc = parse_yaml(render_sample("grpc-service-config", GRPC))
    assert grpc["methodConfig"][0]["retryPolicy"]["maxAttempts"] == 3
    assert "proxy_next_upstream_tries 3;" in render_sample("nginx").text
    assert parse_yaml(render_sample("kong", {"contracts.0.idempotency_header": None}))["services"][0]["retries"] == 2
    assert parse_yaml(render_sample("urllib3"))["payments-api"]["retry"]["total"] == 2


def test_grpc_limit_of_five_attempts_is_reported() -> None:
    rendering = render_sample("grpc-service-config", GRPC | retry_changes({"max_retries": 7}))
    assert parse_yaml(rendering)["methodConfig"][0]["retryPolicy"]["maxAttempts"] == 5
    assert get_losses(rendering)["retry.max_retries"] == (
        "Makes 5 attempts at most, including the first.",
        Severity.WARNING,
    )


def test_explicit_delays_are_reported_as_the_library_approximates_them() -> None:
    changes = {"strategy": "explicit", "delays_ms": [100, 1_000, 1_500], "max_retries": 3, "multiplier": None}
    rendering = render_sample("grpc-service-config", GRPC | retry_changes(changes))
    assert get_losses(rendering)["retry.delays_ms"] == ("Waits 100 ms, 387 ms, 1.5 s.", Severity.WARNING)


def test_exponential_delays_convert_without_loss() -> None:
    assert "retry.delays_ms" not in get_losses(render_sample("resilience4j"))
    assert "retry.delays_ms" not in get_losses(render_sample("envoy"))
    capped = retry_changes({"max_retries": 5, "max_delay_ms": 1_000})
    assert "retry.delays_ms" not in get_losses(render_sample("resilience4j", capped))
    assert "retry.delays_ms" in get_losses(render_sample("envoy", retry_changes({"multiplier": "3"})))


@pytest.mark.parametrize(
    ("changes", "path", "file"),
    [
        (
            {"circuit_breaker.minimum_calls": 1},
            "circuit_breaker.minimum_calls",
            ("CircuitBreaker", "MinimumThroughput", 2),
        ),
        ({"retry.max_retries": 0}, "retry.max_retries", ("Retry", "MaxRetryAttempts", 1)),
        ({"retry.attempt_timeout_ms": 5}, "retry.attempt_timeout_ms", ("AttemptTimeout", "Timeout", "00:00:00.01")),
        ({"retry.attempt_timeout_ms": 9_000}, "retry.attempt_timeout_ms", ("AttemptTimeout", "Timeout", "00:00:08")),
        (
            {"circuit_breaker.window_seconds": 3},
            "circuit_breaker.window_seconds",
            ("CircuitBreaker", "SamplingDuration", "00:00:04"),
        ),
    ],
    ids=["minimum", "no retry", "tiny attempt", "attempt above total", "short window"],
)
def test_invalid_dotnet_value_is_an_error_and_replaced_by_the_nearest(
    changes: dict[str, Any], path: str, file: tuple[str, str, Any]
) -> None:
    rendering = render_sample("dotnet", {f"contracts.0.policy.{name}": value for name, value in changes.items()})
    assert any(loss.severity == "error" for loss in rendering.losses)
    assert get_losses(rendering)[path][1] == Severity.ERROR
    section = parse_yaml(rendering)["Resilience"]["payments-api"]
    assert section[file[0]][file[1]] == file[2]


def test_dotnet_keeps_valid_delays() -> None:
    waits = {"strategy": "explicit", "delays_ms": [1_000, 1_000, 5_000], "max_retries": 3, "attempt_timeout_ms": 100}
    rendering = render_sample("dotnet", retry_changes(waits))
    assert "retry.delays_ms" not in [path for path, loss in get_losses(rendering).items() if loss[1] == "error"]
    assert parse_yaml(rendering)["Resilience"]["payments-api_repeatable"]["Retry"]["Delay"] == "00:00:01"


def test_dotnet_reports_that_grpc_errors_are_not_counted() -> None:
    reported = get_losses(render_sample("dotnet", {"contracts.0.protocol": "grpc"}))
    assert reported["circuit_breaker.failure_percent"][0] == "Counts no gRPC error as a failure."
    assert "no gRPC error" in reported["retry.retry_on_statuses"][0]


def test_kong_file_omits_limits_that_kong_refuses() -> None:
    """Kong refuses a limit that is higher than that of a longer period, which would be reached first anyway."""
    limits = {"burst_per_second": 20, "requests_per_minute": 10, "daily_quota": 5}
    rendering = render_sample(
        "kong", {f"contracts.0.policy.rate_limit.{name}": value for name, value in limits.items()}
    )
    config = parse_yaml(rendering)["services"][0]["plugins"][0]["config"]
    assert {name: config.get(name) for name in ("second", "minute", "day")} == {
        "second": None,
        "minute": None,
        "day": 5,
    }
    assert (
        get_losses(rendering)["rate_limit.burst_per_second"][0]
        == "Omitted: Kong refuses a limit above that of a longer period."
    )


@pytest.mark.long("releases")
@given(st.data())
def test_dotnet_accepts_the_file_of_every_approvable_policy(data: st.DataObject) -> None:
    """Applies the rules of .NET's own validators to files for any policy."""
    policy = {
        "retry": data.draw(
            optional_integers({"max_retries": (0, 10), "base_delay_ms": (1, 60_000), "attempt_timeout_ms": (1, 90_000)})
        ),
        "circuit_breaker": data.draw(
            optional_integers({"minimum_calls": (1, 200), "window_seconds": (1, 120), "open_seconds": (1, 600)})
        ),
        "timeouts": data.draw(optional_integers({"total_ms": (1, 300_000)})),
    }
    document = edit_sample({"contracts.0.policy": policy})
    record = documents.parse(document)
    rendering = render("dotnet", compile_settings(record, "production"))
    section = parse_yaml(rendering)["Resilience"]["payments-api"]
    assert_dotnet_accepts(section)
    approvable = not [finding for finding in check(record, CATALOG) if finding.severity == "error"]
    errors = [loss for loss in rendering.losses if loss.severity == Severity.ERROR]
    retry_errors = [loss for loss in errors if loss.path.endswith("retry.max_retries")]
    assert not approvable or errors == retry_errors, errors


def optional_integers(fields: dict[str, tuple[int, int]]) -> st.SearchStrategy[dict[str, int]]:
    return st.fixed_dictionaries({}, optional={name: st.integers(low, high) for name, (low, high) in fields.items()})


def assert_dotnet_accepts(section: dict[str, Any]) -> None:
    attempt = parse_timespan_ms(section.get("AttemptTimeout", {}).get("Timeout", "00:00:10"))
    total = parse_timespan_ms(section.get("TotalRequestTimeout", {}).get("Timeout", "00:00:30"))
    retry, breaker = section.get("Retry", {}), section.get("CircuitBreaker", {})
    sampling = parse_timespan_ms(breaker.get("SamplingDuration", "00:00:30"))
    assert 10 <= attempt <= total <= 86_400_000
    assert 500 <= sampling <= 86_400_000 and sampling >= 2 * attempt
    assert breaker.get("MinimumThroughput", 100) >= 2
    assert parse_timespan_ms(breaker.get("BreakDuration", "00:00:05")) >= 500
    assert retry.get("MaxRetryAttempts", 3) >= 1
    assert 0 <= parse_timespan_ms(retry.get("Delay", "00:00:02")) <= 86_400_000


def parse_timespan_ms(timespan: str) -> int:
    days, _, clock = (
        timespan.rpartition(".") if timespan.count(".") and ":" in timespan.split(".")[1] else ("", "", timespan)
    )
    hours, minutes, seconds = clock.split(":")
    return round(((int(days or 0) * 24 + int(hours)) * 60 + int(minutes)) * 60_000 + float(seconds) * 1_000)


def test_unset_minimum_is_reported_with_the_library_default() -> None:
    without = {"contracts.0.policy.circuit_breaker.minimum_calls": None}
    for name in ("resilience4j", "dotnet"):
        assert "100 calls" in get_losses(render_sample(name, without))["circuit_breaker.minimum_calls"][0]


def test_a_name_with_dots_is_one_level() -> None:
    rendering = render_sample("resilience4j", {"contracts.0.name": "payments.api"})
    assert list(parse_yaml(rendering)["resilience4j"]["retry"]["instances"]) == [
        "[payments.api]",
        "[payments.api_repeatable]",
    ]


def test_unsupported_protocol_is_reported() -> None:
    rendering = render_sample("nginx", {"contracts.0.protocol": "amqp"})
    assert rendering.losses[0] == Loss("contracts[payments-api]", "AMQP", "nginx doesn't send it.", Severity.WARNING)
