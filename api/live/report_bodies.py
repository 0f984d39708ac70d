"""Converts the body of a report, and builds its answer. Shared by Django and the front."""

from dataclasses import asdict
from typing import Any

from api.live import report_shapes
from registry.delivery.report_store import Allotments
from registry.delivery.reports import LATENCY_BUCKETS_MS, Breaker, Counters, IntegrationReport, Refusal, ShareRequest


def convert_integrations(report: report_shapes.InstanceReport) -> dict[str, IntegrationReport]:
    return {slug: _convert_integration(reported) for slug, reported in report.integrations.items()}


def build_answer(allotments: Allotments, interval_s: int) -> dict[str, Any]:
    """Return a `ReportTaken`. An instance with shares reports more often, so that they follow its demand."""
    answer = {
        "report_every_seconds": interval_s,
        "latency_buckets_ms": LATENCY_BUCKETS_MS,
        "accepts_attempts": True,
        "accepts_caller_timeouts": True,
    }
    shares: dict[str, dict[str, Any]] = {}
    for slug, by_contract in allotments.items():
        for contract, allotment in by_contract.items():
            shares.setdefault(slug, {})[contract] = asdict(allotment)
            interval_s = min(interval_s, allotment.report_within_s)
    return answer | {"report_every_seconds": interval_s, "shares": shares} if shares else answer


def _convert_integration(report: report_shapes.IntegrationReport) -> IntegrationReport:
    return IntegrationReport(
        release=report.release,
        content_hash=report.content_hash or "",
        applied_at=report.applied_at,
        refused=Refusal(report.refused.release, report.refused.reason) if report.refused else None,
        breakers={name: Breaker(**vars(breaker)) for name, breaker in report.breakers.items()},
        counters={name: _convert_counters(counters) for name, counters in report.counters.items()},
        shares={name: ShareRequest(**vars(share)) for name, share in report.shares.items()},
    )


def _convert_counters(report: report_shapes.CounterReport) -> Counters:
    latency = (*report.latency.buckets, report.latency.sum_ms) if report.latency else ()
    return Counters(**vars(report) | {"latency": latency})
