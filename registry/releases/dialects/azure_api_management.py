"""Azure API Management: a Bicep file with a backend and two policy fragments for each contract."""

from xml.etree.ElementTree import Element, SubElement, tostring

from registry.design.record.findings import Severity

from .base import Contract, Dialect
from .nginx import get_idle_timeout
from .parts import take_breaker, take_limit
from .repeats import Repeats, limit_retries, take_repeats
from .shared_settings import Target, make_proxy_writer

VERSION = "2023-05-01-preview"
SERVICE = f"""\
@description('The name of the API Management instance.')
param serviceName string

resource service 'Microsoft.ApiManagement/service@{VERSION}' existing = {{
  name: serviceName
}}
"""
LIMITS = (
    ("rate-limit-by-key", "burst_per_second", 1),
    ("rate-limit-by-key", "requests_per_minute", 60),
    ("quota-by-key", "daily_quota", 86_400),
)


def _render(targets: list[Target]) -> str:
    blocks = [SERVICE]
    for number, (contract, address) in enumerate(targets, 1):
        name = contract.name.replace(".", "_")
        backend = [
            f"url: '{address.origin}{address.safe_path}'",
            "protocol: 'http'",
            *_build_breaker(contract),
        ]
        blocks.append(_render_resource(f"provider{number}", "backends", name, backend))
        fragments = {
            "inbound": _build_inbound(contract, name),
            "backend": _build_forwarding(contract),
        }
        for section, fragment in fragments.items():
            lines = ["format: 'xml'", f"value: '{tostring(fragment, encoding='unicode')}'"]
            depends_on = f"  dependsOn: [provider{number}]\n"
            blocks.append(
                _render_resource(f"{section}{number}", "policyFragments", f"{name}-{section}", lines, depends_on)
            )
    return "\n".join(blocks)


def _render_resource(symbol: str, kind: str, name: str, properties: list[str], extra: str = "") -> str:
    body = "".join(f"    {line}\n" for line in properties)
    head = f"resource {symbol} 'Microsoft.ApiManagement/service/{kind}@{VERSION}'"
    return f"{head} = {{\n  parent: service\n  name: '{name}'\n{extra}  properties: {{\n{body}  }}\n}}\n"


def _build_breaker(contract: Contract) -> list[str]:
    if (breaker := take_breaker(contract)) is None:
        return []
    instead = f"Opens after {breaker.failures:,} failures in the window, however many calls succeed."
    contract.lose("circuit_breaker.failure_percent", instead)
    contract.lose("circuit_breaker.minimum_calls", "Only used to calculate the number of failures.", Severity.HINT)
    contract.lose("circuit_breaker.half_open_calls", "Closes without trial calls.")
    statuses = "statusCodeRanges: [{ min: 500, max: 599 }]"
    condition = f"{{ count: {breaker.failures}, interval: 'PT{breaker.window_seconds}S', {statuses} }}"
    rule = f"{{ name: 'failures', failureCondition: {condition}, tripDuration: 'PT{breaker.open_seconds}S' }}"
    return [f"circuitBreaker: {{ rules: [{rule}] }}"]


def _build_inbound(contract: Contract, backend: str) -> Element:
    fragment = Element("fragment")
    for policy, name, period in LIMITS:
        if limit := take_limit(contract, name, "The count is approximate, and missing in the Consumption tier."):
            SubElement(
                fragment,
                policy,
                {"calls": str(limit), "renewal-period": str(period), "counter-key": f"{backend}-{period}"},
            )
    SubElement(fragment, "set-backend-service", {"backend-id": backend})
    return fragment


def _build_forwarding(contract: Contract) -> Element:
    contract.lose("retry.attempt_timeout_ms", "Only the response headers have a timeout.")
    contract.lose("timeouts.total_ms", "Only the response headers have a timeout.")
    contract.take("timeouts.read_ms")
    if not get_idle_timeout(contract):
        contract.note_default("timeouts.read_ms", "Waits 300 s for the response headers.", Severity.HINT)
    fragment = Element("fragment")
    retry = _build_retry(contract)
    options = {
        "timeout-ms": str(get_idle_timeout(contract) or 300_000),
        "buffer-request-body": "true" if retry else "false",
    }
    SubElement(SubElement(fragment, "retry", retry) if retry else fragment, "forward-request", options)
    return fragment


def _build_retry(contract: Contract) -> dict[str, str]:
    limit_retries(contract)
    if not (retries := contract.take_retries()):
        return {}
    if contract.on_network_errors:
        contract.lose("retry.retry_on_network_errors", "Only retries by status.")
    if not contract.statuses:
        contract.lose("retry.max_retries", "No retries: the settings name no status to retry on.")
        return {}
    conditions = [
        "context.Response != null",
        " || ".join(f"context.Response.StatusCode == {status}" for status in contract.statuses),
    ]
    repeats = take_repeats(contract)
    if not repeats.is_unconditional:
        conditions.append(_render_condition(repeats))
    waits = [max(1, round(wait_ms / 1_000)) for wait_ms in contract.waits] or [1]
    options = {"count": str(retries), "interval": str(waits[0])}
    instead = f"Waits whole seconds: {waits[0]} s"
    if max(waits) > waits[0]:
        options |= {"delta": str(waits[0]), "max-interval": str(max(waits))}
        instead += f", then about twice as long each time, up to {max(waits)} s"
    contract.note_difference("retry.delays_ms", f"{instead}.")
    contract.lose("retry.jitter", "Varies growing waits by 20 %.", Severity.HINT)
    return {"condition": f"@({' && '.join(f'({condition})' for condition in conditions)})", **options}


def _render_condition(repeats: Repeats) -> str:
    has_key = f'context.Request.Headers.GetValueOrDefault("{repeats.key_header}", "") != ""'
    conditions = [f'context.Request.Method == "{method}"' for method in repeats.always]
    conditions += [f'(context.Request.Method == "{method}" && {has_key})' for method in repeats.with_key]
    return " || ".join(conditions) or "false"


AZURE_API_MANAGEMENT = Dialect(
    "azure-api-management",
    "Azure API Management",
    ".bicep",
    "live",
    "az deployment group create. Include the fragments in the inbound and backend sections of your API's policy.",
    make_proxy_writer("API Management", _render),
    is_tested=False,
)
