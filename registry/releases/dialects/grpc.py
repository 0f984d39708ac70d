"""The gRPC service config, as JSON for a channel."""

import json
import re
from typing import Any

from registry.design.record.findings import Severity

from .base import Contract, Dialect, make_writer
from .codes import list_codes, record_codes
from .operations import take_operations
from .parts import DEFAULT_MINIMUM_RETRIES
from .repeats import describe_prohibition, list_forbidden, read_operation_repeats, read_repeats, stop_retries
from .streams import exempt_streams
from .units import format_seconds
from .waits import fit_curve, take_jitter

MAX_ATTEMPTS = 5
MAX_TOKENS = 1_000
METHOD_PATH = re.compile(r"/([\w.]+)/(\w+)", re.ASCII)


def _render(contracts: list[Contract]) -> str:
    """Return one service config, or for several contracts one for each by name, because a channel accepts only one."""
    configs = {contract.name: _build_config(contract) for contract in contracts}
    document: Any = next(iter(configs.values())) if len(configs) == 1 else configs
    return json.dumps(document, indent=2) + "\n"


def _build_config(contract: Contract) -> dict[str, Any]:
    exempt_streams(contract)
    operations = take_operations(contract, lambda path: bool(METHOD_PATH.fullmatch(path)))
    unmatched = [settings for settings in list_forbidden(contract) if not METHOD_PATH.fullmatch(settings["path"])]
    for operation in operations:
        is_safe = read_operation_repeats(contract, operation.settings).is_unconditional
        may_be_forbidden = unmatched and operation.contract.peek("is_stream")
        if operation.contract.peek("retry.max_retries") and (may_be_forbidden or not is_safe):
            stop_retries(operation.contract, describe_prohibition(contract))
    if contract.retries and (unmatched or not read_repeats(contract).is_unconditional):
        stop_retries(contract, describe_prohibition(contract))
    methods = {"": _build_method(contract, {})}
    for operation in operations:
        _, service, name = operation.path.split("/")
        methods.setdefault(operation.path, _build_method(operation.contract, {"service": service, "method": name}))
    config: dict[str, Any] = {"methodConfig": list(methods.values())}
    if percent := contract.peek("retry_budget.share_percent"):
        # Retries stop at half the tokens. A failure takes one, and a success returns the ratio.
        minimum = contract.take("retry_budget.minimum_retries")
        tokens = min(MAX_TOKENS, 2 * ((DEFAULT_MINIMUM_RETRIES if minimum is None else minimum) + 1))
        config["retryThrottling"] = {"maxTokens": tokens, "tokenRatio": percent / 100}
        instead = "Stops all retries while failures exceed that share of the successes."
        contract.lose("retry_budget.share_percent", instead)
    return config


def _build_method(contract: Contract, selector: dict[str, str]) -> dict[str, Any]:
    method: dict[str, Any] = {"name": [selector]}
    policy = _build_retry(contract)
    if deadline_ms := contract.take_deadline_ms(is_retried=bool(policy)):
        method["timeout"] = format_seconds(deadline_ms)
    if policy:
        contract.lose("retry.attempt_timeout_ms", "No timeout per attempt.")
        method["retryPolicy"] = policy
    for name in ("connect_ms", "read_ms"):
        contract.lose(f"timeouts.{name}", "Only the whole call has a timeout.")
    contract.lose_breaker_and_limits()
    return method


def _build_retry(contract: Contract) -> dict[str, Any]:
    retries = contract.retries
    contract.take("retry.retry_on_statuses")
    on_errors = contract.take("retry.retry_on_network_errors")
    retry_codes = list_codes(contract)
    if not retries:
        contract.handled |= {"retry.jitter"}
        return {}
    record_codes(contract, retry_codes)
    if on_errors is False and "UNAVAILABLE" in retry_codes:
        contract.lose("retry.retry_on_network_errors", "Retries them: they are UNAVAILABLE too.")
    if not retry_codes:
        contract.lose("retry.max_retries", "Nothing is retried without a status code.")
        contract.handled |= {"retry.jitter"}
        return {}
    if retries + 1 > MAX_ATTEMPTS:
        contract.lose("retry.max_retries", f"Makes {MAX_ATTEMPTS} attempts at most, including the first.")
    backoff = fit_curve(contract)
    contract.note_default("retry.delays_ms", "Waits 1 s.", Severity.HINT)
    take_jitter(contract, "gRPC", "uses 80 to 120 % of the delay", exact=())
    return {
        "maxAttempts": min(retries + 1, MAX_ATTEMPTS),
        "initialBackoff": format_seconds(backoff.first if backoff else 1_000),
        "maxBackoff": format_seconds(backoff.cap if backoff else 1_000),
        "backoffMultiplier": round(backoff.factor, 6) if backoff else 1.0,
        "retryableStatusCodes": retry_codes,
    }


GRPC = Dialect(
    "grpc-service-config",
    "gRPC service config",
    ".json",
    "restart",
    "Pass it when creating a channel (grpc.service_config), or use the name resolver. Existing channels keep their "
    "configuration. Python's grpcio ends these timeouts 1 to 2 s early.",
    make_writer("gRPC", _render, ("grpc",)),
    is_supported=True,
    shares_names=False,
)
