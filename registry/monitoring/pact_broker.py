"""Reads from Pact brokers whether providers fulfil the contracts of design records in force."""

import base64
import json
import logging
import time
from datetime import UTC, datetime
from pathlib import Path
from typing import Any
from urllib.parse import urlencode, urlsplit

from django.conf import settings
from django.db.models import QuerySet

from registry.background import back_off
from registry.exporting.pact import PactFile, build_pacts
from registry.models import Integration, ScenarioResult, System, Version, to_version
from registry.models.live_periods import is_live
from registry.monitoring import scenario_results
from registry.monitoring.scenario_results import ReportedResult
from registry.outgoing import outgoing_http
from registry.releases import pact_status
from registry.releases.effective_results import hash_tests, load_version_results
from registry.support.errors import DomainError

log = logging.getLogger(__name__)

BROKER_URL = "in_force__document__testing__pact__broker_url"
TOKEN = "pact-broker"  # noqa: S105 - the name of a file
"""The file with a token or `user:password`, in the integration's folder in CHECK_SECRETS. Without it, none is sent."""


class PactBrokerError(Exception):
    """The broker did not return results. The message says why."""


class MissingResultError(PactBrokerError):
    """The broker works, but has no result for one pact."""


def list_broker_urls() -> list[str]:
    return list(_select_integrations().order_by().values_list(BROKER_URL, flat=True).distinct())


def read_all(broker_url: str) -> int:
    """Read the results of all records in force that name this broker, and return how many changed."""
    integrations = _select_integrations().filter(**{BROKER_URL: broker_url}).select_related("in_force")
    changed_count = 0
    # One query for each, so that no transaction stays open while the broker answers.
    for key in integrations.values_list("pk", flat=True):
        integration = integrations.filter(pk=key).first()
        if integration is None:
            continue
        problem = ""
        try:
            changed_count += read(integration)
        except (PactBrokerError, DomainError) as error:
            problem = str(error)
            log.warning("no results from the Pact broker of %s: %s", integration.slug, problem)
        pact_status.remember_problem(integration, problem)
    return changed_count


def _select_integrations() -> QuerySet[Integration]:
    integrations = Integration.objects.filter(in_force__document__testing__pact__has_key="broker_url")
    # Names under .example, like that of the demo's broker, are reserved and never exist.
    integrations = integrations.exclude(**{f"{BROKER_URL}__regex": r"://[^/]*\.example(/|$)"})
    return integrations.exclude(state=Integration.State.RETIRED)


def read(integration: Integration) -> int:
    """Store the results that differ from the last ones, as reported by the provider. Return how many.

    Raises PactBrokerError.
    """
    assert integration.in_force is not None
    version = to_version(integration.in_force)
    older_revisions = integration.revisions.filter(is_live("pk")).exclude(pk=version.revision.pk).order_by("number")
    versions = [*map(to_version, older_revisions), version]
    hashes = [hash_tests(candidate) for candidate in versions]
    changed_count = 0
    problems: list[str] = []
    for file in build_pacts(version.record):
        try:
            report = _fetch_result(integration.slug, version.record.testing.pact.broker_url or "", file)
        except MissingResultError as error:
            problems.append(str(error))
            continue
        provider = System.objects.filter(slug=file.systems[1]).first()
        for candidate, own_hashes in zip(versions, hashes, strict=True):
            # An older version that is still served shares the result if it has the same pact in the same broker.
            is_same_broker = candidate.record.testing.pact == version.record.testing.pact
            if provider and is_same_broker and own_hashes.get(file.title) == hashes[-1][file.title]:
                changed_count += _store(integration, candidate, file.title, report, provider)
    if problems:
        raise PactBrokerError(" ".join(problems))
    return changed_count


def _store(
    integration: Integration, version: Version, title: str, report: ReportedResult | None, provider: System
) -> bool:
    """Return whether the broker's answer changed anything."""
    effective = load_version_results(version).get(title)
    if report is None:
        if effective is None or effective.outcome != "passed":
            return False
        scenario_results.withdraw(integration, version, title, by=provider)
        return True
    if effective and (effective.has_failed_tests or not _replaces(report, effective.result)):
        return False
    scenario_results.report(integration, version, [report], by=provider)
    return True


def _replaces(report: ReportedResult, last_result: ScenarioResult) -> bool:
    """Whether the broker's result should take the place of the stored one."""
    if report.outcome == "passed" and report.verified_at and last_result.verified_at is None:
        # What CI reported yields only to a newer pass.
        return report.verified_at > last_result.reported_at
    return (report.outcome, report.verified_at) != (last_result.outcome, last_result.verified_at)


def _fetch_result(slug: str, broker: str, file: PactFile) -> ReportedResult | None:
    """Return the result for the latest versions on both main branches. None if the pact is not verified yet."""
    try:
        rows = _fetch_rows(slug, broker, file, on_main_branch=True)
        if not rows:
            # Teams that publish without branches have no main branch.
            latest = _fetch_rows(slug, broker, file, on_main_branch=False)
            if any(map(_has_branch, latest)):
                raise MissingResultError(
                    f"It has no result for the main branches of {file.consumer} and {file.provider}."
                )
            rows = latest
        return _parse_result(rows[0], file) if rows else None
    except ValueError, KeyError, TypeError, AttributeError, RecursionError:
        raise PactBrokerError("Its answer is not a Pact matrix.") from None


def _fetch_rows(slug: str, broker: str, file: PactFile, *, on_main_branch: bool) -> list[Any]:
    query: list[tuple[str, str]] = []
    for side in (file.consumer, file.provider):
        query += [("q[][pacticipant]", side), ("q[][latest]", "true")]
        if on_main_branch:
            query.append(("q[][mainBranch]", "true"))
    query += [("latestby", "cvp"), ("limit", "100")]
    url = f"{broker.rstrip('/')}/matrix?{urlencode(query)}"
    headers = {"Accept": "application/hal+json", "User-Agent": "integration-registry", **_authorize(slug)}
    response = _send(broker, url, headers)
    if response.status in (401, 403):
        fix = f"Ask an operator to put a token or user:password into the file {slug}/{TOKEN} in CHECK_SECRETS."
        raise PactBrokerError(f"It responded {response.status}. {fix}")
    if response.status == 400:
        raise MissingResultError(
            f"It responded 400, which may mean that it doesn't know {file.consumer} or {file.provider}."
        )
    if response.status != 200:
        raise PactBrokerError(f"It responded {response.status}.")
    # The matrix has the pacts of both directions, newest first.
    return [row for row in json.loads(response.body)["matrix"] if _is_row_of(row, file)]


def _is_row_of(row: Any, file: PactFile) -> bool:
    """Whether the row is about this pact.

    A broker can be set to find names in any case, and then answers with its own spelling.
    """
    names = (row["consumer"]["name"].lower(), row["provider"]["name"].lower())
    return names == (file.consumer.lower(), file.provider.lower())


def _send(broker: str, url: str, headers: dict[str, str]) -> outgoing_http.Response:
    destination = f"pact-broker/{urlsplit(broker).netloc}"
    if problem := back_off.find_problem(destination):
        raise PactBrokerError(problem)
    ends_at = time.monotonic() + outgoing_http.TIMEOUT_S
    try:
        response = outgoing_http.send("GET", url, b"", headers, allowed=settings.CHECK_NETWORKS, ends_at=ends_at)
    except (outgoing_http.BlockedAddressError, outgoing_http.RequestError) as error:
        back_off.record_failure(destination, str(error))
        raise PactBrokerError(str(error)) from None
    back_off.forget(destination)
    return response


def _authorize(slug: str) -> dict[str, str]:
    """Return the header for a self-hosted broker's `user:password`, or for a token."""
    try:
        credential = (Path(settings.CHECK_SECRETS) / slug / TOKEN).read_text("utf-8").strip()
    except FileNotFoundError:
        return {}
    except OSError, UnicodeDecodeError:
        raise PactBrokerError(f"The file {slug}/{TOKEN} in CHECK_SECRETS can't be read.") from None
    if ":" in credential:
        return {"Authorization": f"Basic {base64.b64encode(credential.encode()).decode()}"}
    # The HTTP client would quote an invalid header in its error, which pages show.
    if not credential.isascii() or not credential.isprintable():
        raise PactBrokerError(f"The file {slug}/{TOKEN} in CHECK_SECRETS must have one line: a token or user:password.")
    return {"Authorization": f"Bearer {credential}"} if credential else {}


def _has_branch(row: Any) -> bool:
    versions = [row[side].get("version") or {} for side in ("consumer", "provider")]
    return any(version.get("branch") for version in versions)


def _parse_result(row: Any, file: PactFile) -> ReportedResult | None:
    verification = row["verificationResult"]
    if not verification:
        return None
    detail = f"The Pact broker has the result of {file.provider} {row['provider']['version']['number']}."
    return ReportedResult(
        file.title,
        "passed" if verification["success"] is True else "failed",
        detail[:500],
        verified_at=_parse_date(verification.get("verifiedAt")),
    )


def _parse_date(text: str | None) -> datetime | None:
    if not text:
        return None
    date = datetime.fromisoformat(text)
    return date if date.tzinfo else date.replace(tzinfo=UTC)
