"""Converts the body of a report, and builds its answer. Shared by Django and the front."""

import re
from dataclasses import asdict
from typing import Any

from api.releases import report_shapes
from registry.delivery.features import (
    CONSUMER_STATE,
    CREDENTIAL_FAILURES,
    MESSAGE_RETRIES,
    NOT_FOUND_CALLS,
    REFUSED_CALLS,
    WHOLE_CALLS,
)
from registry.delivery.report_store import Allotments
from registry.delivery.reports import (
    LATENCY_BUCKETS_MS,
    MAX_CONTRACT_NAME_LENGTH,
    MAX_TOPIC_NAME_LENGTH,
    Breaker,
    Counters,
    IntegrationReport,
    MessageCounts,
    OwnUrl,
    Postponements,
    Refusal,
    ShareRequest,
    WholeCalls,
)
from registry.delivery.unserved_store import MAX_NAMES
from registry.design.record.characters import is_plain

_ORIGIN = re.compile(r"https?://[\w.\-\[\]:]{1,260}", re.ASCII)


def convert_integrations(report: report_shapes.InstanceReport) -> dict[str, IntegrationReport]:
    return {slug: _convert_integration(reported) for slug, reported in report.integrations.items()}


def convert_unserved(report: report_shapes.InstanceReport) -> dict[tuple[str, str], Counters]:
    """Return the totals of calls without settings, by the names of integration and contract.

    A name that can't be kept is left out, because a typing error must not cost the rest of the report.
    """
    unserved: dict[tuple[str, str], Counters] = {}
    for integration, by_contract in report.unserved.items():
        for contract, counters in by_contract.items():
            if len(unserved) < MAX_NAMES and is_clean_name(integration) and is_clean_name(contract or integration):
                unserved[integration, contract] = _convert_counters(counters)
    return unserved


def is_clean_name(name: str) -> bool:
    return len(name) <= MAX_CONTRACT_NAME_LENGTH and is_clean_line(name)


def is_clean_line(text: str) -> bool:
    """Whether a web process would certainly store this text as it is."""
    return bool(text) and text.isprintable() and text == text.strip() and is_plain(text)


def list_warnings(
    report: report_shapes.InstanceReport,
    integrations: dict[str, IntegrationReport],
    unserved: dict[tuple[str, str], Counters],
) -> list[str]:
    impossible = [names for names, counters in unserved.items() if counters.has_impossible_durations]
    for slug, reported in integrations.items():
        impossible += [
            (slug, name) for name, counters in reported.counters.items() if counters.has_impossible_durations
        ]
    reason = "its buckets add up to more than its calls. Count each call in one bucket only."
    warnings = [f"The durations of {'/'.join(names)} were left out, because {reason}" for names in impossible]
    if len(unserved) < sum(map(len, report.unserved.values())):
        limits = f"{MAX_NAMES} names, each a plain line of at most {MAX_CONTRACT_NAME_LENGTH} characters"
        warnings.append(f"Some unserved calls were left out. A report may have {limits}.")
    for slug, reported in integrations.items():
        if len(reported.messages) < len(report.integrations[slug].messages):
            rule = f"Name each pair of topic and group once, in lines of at most {MAX_TOPIC_NAME_LENGTH} characters."
            warnings.append(f"Some messages of {slug} were left out. {rule}")
    return warnings


def build_answer(allotments: Allotments, interval_s: int, features: frozenset[str]) -> dict[str, Any]:
    """Return a `ReportTaken`. An instance with shares reports more often, so that they follow its demand."""
    answer = {
        "report_every_seconds": interval_s,
        "latency_buckets_ms": LATENCY_BUCKETS_MS,
        "accepts_attempts": True,
        "accepts_caller_timeouts": True,
    }
    if WHOLE_CALLS in features:
        answer["accepts_whole_calls"] = True
    if REFUSED_CALLS in features:
        answer["accepts_refused"] = True
    if NOT_FOUND_CALLS in features:
        answer["accepts_not_found"] = True
    if CREDENTIAL_FAILURES in features:
        answer["accepts_credential_failures"] = True
    if MESSAGE_RETRIES in features:
        answer["accepts_messages"] = True
    if CONSUMER_STATE in features:
        answer["accepts_consumer_state"] = True
    shares: dict[str, dict[str, Any]] = {}
    for slug, by_contract in allotments.items():
        for contract, allotment in by_contract.items():
            shares.setdefault(slug, {})[contract] = asdict(allotment)
            interval_s = min(interval_s, allotment.report_within_s)
    return answer | {"report_every_seconds": interval_s, "shares": shares} if shares else answer


def _convert_integration(report: report_shapes.IntegrationReport) -> IntegrationReport:
    readers = _index_readers(report.messages)
    return IntegrationReport(
        release=report.release,
        content_hash=report.content_hash or "",
        applied_at=report.applied_at,
        refused=Refusal(report.refused.release, report.refused.reason) if report.refused else None,
        breakers={name: Breaker(**vars(breaker)) for name, breaker in report.breakers.items()},
        counters={name: _convert_counters(counters) for name, counters in report.counters.items()},
        own_urls={name: _convert_own_url(own_url) for name, own_url in report.own_urls.items()},
        shares={name: ShareRequest(**vars(share)) for name, share in report.shares.items()},
        messages={
            names: MessageCounts(reader.processed, reader.duplicates, reader.retried, reader.dead)
            for names, reader in readers.items()
        },
        postponements={
            names: Postponements(reader.postponed, reader.stuck_seconds, reader.stuck_on or "")
            for names, reader in readers.items()
            if reader.postponed or reader.stuck_seconds
        },
    )


def _convert_own_url(report: report_shapes.OwnUrlReport) -> OwnUrl:
    """Keep a reported URL only if it is just an origin, because a login, a path or a query can hold a key."""
    is_origin = report.origin is not None and _ORIGIN.fullmatch(report.origin)
    return OwnUrl(report.origin if is_origin else None, report.differs)


def _index_readers(reports: list[report_shapes.MessageReport]) -> dict[tuple[str, str], report_shapes.MessageReport]:
    """Return the reports by topic and consumer group.

    A name that no record can have is left out, so that it doesn't cost the rest of the report.
    """
    readers: dict[tuple[str, str], report_shapes.MessageReport] = {}
    for report in reports:
        names = report.topic, report.group
        if all(len(name) <= MAX_TOPIC_NAME_LENGTH and name.isprintable() for name in names):
            readers.setdefault(names, report)
    return readers


def _convert_counters(report: report_shapes.CounterReport) -> Counters:
    latency = (*report.latency.buckets, report.latency.sum_ms) if report.latency else ()
    whole_calls = WholeCalls(**vars(report.whole_calls)) if report.whole_calls else None
    return Counters(**{**vars(report), "latency": latency, "whole_calls": whole_calls})
