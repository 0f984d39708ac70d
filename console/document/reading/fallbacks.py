"""Says what the SDKs do where a policy states no value."""

from console.document.nodes import Node
from registry.design.record.contracts import CALL_PROTOCOLS
from registry.design.record.policy import FALLBACK_TIMEOUTS_MS, CircuitBreaker, Retry

RETRY: dict[str, object] = {"delays_ms": [200, 400, 800, 1_600, 3_200], "jitter": "full"}
BREAKER = {"failure_percent": 50, "window_seconds": 30, "minimum_calls": 20, "open_seconds": 30, "half_open_calls": 1}


def describe_fallbacks(block: Node) -> str:
    if block.contract is None or block.contract.stored.protocol not in CALL_PROTOCOLS:
        return ""
    phrases = []
    for name, fallback in _list_fallbacks(block).items():
        if getattr(block.stored, name) in (None, ()):
            phrases.append(f"{block[name].label.lower()} {block[name].spec.format_value(fallback).lower()}")
    if not phrases:
        return ""
    return f"Without a value here, the SDKs use their own: {'; '.join(phrases)}."


def _list_fallbacks(block: Node) -> dict[str, object]:
    part = block.stored
    fallbacks: dict[str, object] = {}
    if block.spec.name == "timeouts":
        fallbacks.update(FALLBACK_TIMEOUTS_MS)
    elif isinstance(part, Retry):
        fallbacks["max_retries"] = 0
        if part.max_retries:
            fallbacks.update(RETRY)
            if part.waits_ms():
                del fallbacks["delays_ms"]
    elif isinstance(part, CircuitBreaker) and part != CircuitBreaker():
        fallbacks.update(BREAKER)
        if part.consecutive_failures or part.slow_calls_percent:
            del fallbacks["failure_percent"]
        if part.consecutive_failures and not (part.failure_percent or part.slow_calls_percent):
            del fallbacks["window_seconds"], fallbacks["minimum_calls"]
    return fallbacks
