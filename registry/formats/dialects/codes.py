"""gRPC status codes that correspond to HTTP statuses."""

from registry.design.record.findings import Severity

from .base import Contract

CODES = {
    408: "DEADLINE_EXCEEDED", 409: "ABORTED", 429: "RESOURCE_EXHAUSTED", 500: "INTERNAL", 502: "UNAVAILABLE",
    503: "UNAVAILABLE", 504: "DEADLINE_EXCEEDED",
}  # fmt: skip
KNOWN_TO_ENVOY = ("DEADLINE_EXCEEDED", "INTERNAL", "RESOURCE_EXHAUSTED", "UNAVAILABLE")


def list_codes(contract: Contract) -> list[str]:
    """Return the gRPC codes for a contract's HTTP statuses, without those that have no code."""
    return sorted({CODES[status] for status in contract.statuses if status in CODES})


def record_codes(contract: Contract, codes: list[str]) -> None:
    """Record which codes replace the HTTP statuses of the design, and how well they match."""
    is_complete = {CODES.get(status) for status in contract.statuses} <= set(codes)
    contract.note_difference(
        "retry.retry_on_statuses",
        f"Retries the codes {', '.join(codes) or 'none'}.",
        Severity.HINT if is_complete else Severity.WARNING,
    )


def list_envoy_reasons(contract: Contract) -> list[str]:
    """Return the codes as Envoy and Istio name them in retry conditions. They see gRPC errors as HTTP 200 responses."""
    known_codes = [code for code in list_codes(contract) if code in KNOWN_TO_ENVOY]
    record_codes(contract, known_codes)
    return [code.lower().replace("_", "-") for code in known_codes]
