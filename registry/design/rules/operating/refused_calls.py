"""Whether an error row that asks for an alert has one."""

from ...alerts.signals import REFUSED_CALLS, find_signal
from ...phrases import join_words
from ...record import DesignRecord, pointers
from ...record.contracts import Contract
from ...record.error_rows import ErrorRow
from ...record.findings import Severity
from ...record.graphql_errors import counts_as_refused
from ...record.monitoring import Metric
from ..base import RuleResults, Scope, rule
from ..repairs import set_value
from ..standard_rows import build_refusal_metric

REFUSALS = {401: "UNAUTHENTICATED", 403: "PERMISSION_DENIED", 429: "RESOURCE_EXHAUSTED"}
"""The statuses that the SDKs count as refused, each with its gRPC code."""


@rule("refusal-alert-missing", Severity.HINT, "“Alert engineering” without an alert", on=DesignRecord)
def check_refusal_alert_missing(scope: Scope[DesignRecord]) -> RuleResults:
    """An error row that says “Alert engineering” stops the retries, but creates no alert. The alert on refused calls
    counts the answers 401, 403 and 429 together, or their codes in gRPC and GraphQL, whatever their rows say. It covers
    no other status, and fires for a share of all calls, not for a single one.

    Example: 403, alert engineering, and no metric for it. Better: calls_refused_percent above 50 % for 5 minutes.

    Add the alert on refused calls, and tick it in an alert route.
    """
    alerting_rows = _list_alerting_rows(scope.record)
    refusals = [(path, contract, row) for path, contract, row in alerting_rows if _is_refusal(contract, row)]
    metrics = scope.record.monitoring.metrics
    refusal_metrics = [metric for metric in metrics if find_signal(metric.name or "") is REFUSED_CALLS]
    if not refusals or any(map(_has_alert, refusal_metrics)):
        return
    path, contract, first_row = refusals[0]
    name = first_row.code if counts_as_refused(contract, first_row) else first_row.status
    message = f"{name} says “Alert engineering”, but the record has no alert on refused calls."
    coverage = "It covers 401, 403 and 429 together, or their codes in gRPC and GraphQL"
    other_rows = [row for _, contract, row in alerting_rows if not _is_refusal(contract, row)]
    if others := sorted({row.status for row in other_rows if row.status}):
        coverage += f", but not {join_words(others)}"
    if refusal_metrics:
        yield path, message, f"Give its metric a condition and a threshold. {coverage}."
        return
    new_metric = build_refusal_metric(scope.catalog.slug if scope.catalog else "")
    rows = [metric.model_dump(mode="json", exclude_none=True) for metric in (*metrics, new_metric)]
    repair = set_value("Add the alert on refused calls", "monitoring.metrics", rows)
    yield path, message, f"Add it, and tick it under Alert routing. {coverage}.", repair


def _list_alerting_rows(record: DesignRecord) -> list[tuple[str, Contract, ErrorRow]]:
    """Return the rows of contracts whose calls are counted, each with the path of its action."""
    rows = []
    for contract_step, contract in zip(pointers.list_item_steps(record.contracts), record.contracts, strict=True):
        for step, row in zip(pointers.list_item_steps(contract.errors), contract.errors, strict=True):
            if contract.traits.is_call and row.action == "alert_and_stop":
                rows.append((f"contracts{contract_step}.errors{step}.action", contract, row))
    return rows


def _is_refusal(contract: Contract, row: ErrorRow) -> bool:
    return counts_as_refused(contract, row) or row.status in REFUSALS.values() or any(map(row.covers, REFUSALS))


def _has_alert(metric: Metric) -> bool:
    return metric.condition is not None and metric.threshold is not None
