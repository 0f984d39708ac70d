"""gRPC status codes that correspond to HTTP statuses."""

from registry.design.record.findings import Severity
from registry.design.record.retried_failures import UNAVAILABLE, name_codes

from .base import Contract

KNOWN_TO_ENVOY = ("DEADLINE_EXCEEDED", "INTERNAL", "RESOURCE_EXHAUSTED", "UNAVAILABLE")


def list_codes(contract: Contract) -> list[str]:
    return sorted(name_codes(contract.statuses))


def list_http_statuses(contract: Contract) -> list[int]:
    """Return what a proxy retries. For gRPC, only a 503 means the same in HTTP as the code that it stands for."""
    return [status for status in contract.statuses if contract.protocol != "grpc" or status == UNAVAILABLE]


def record_codes(contract: Contract, codes: list[str]) -> None:
    """Record which codes replace the HTTP statuses of the design, and how well they match."""
    is_complete = set(list_codes(contract)) <= set(codes)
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
