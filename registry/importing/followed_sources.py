"""Follows API descriptions at their addresses. Files are fetched before a transaction begins."""

import logging
import re
import time
from datetime import datetime, timedelta
from urllib.parse import parse_qsl, quote, urlsplit

from cryptography.fernet import InvalidToken
from django.conf import settings
from django.db import transaction
from django.db.models import QuerySet
from django.utils import timezone

from registry import importers
from registry.access import permissions
from registry.audit import events
from registry.authoring import uploads
from registry.design.record.findings import Problem
from registry.importing import description_updates, remote_files
from registry.importing.description_updates import Selection
from registry.models import FollowedSource, Integration, Person, locks
from registry.notifications import integration_notices
from registry.outgoing import outgoing_http
from registry.support import sealing
from registry.support.errors import Conflict, DomainError, Invalid, NotAllowed, locate_error
from registry.support.validation import Validator, truncate
from registry.withholding import guards

log = logging.getLogger(__name__)
Outcome = FollowedSource.Outcome
INTERVALS = {"hourly": timedelta(hours=1), "daily": timedelta(days=1)}
MAX_SOURCES = 20
MAX_TURN_SECONDS = 20
"""After this time a worker starts on no further source, so that other tasks get their turn."""
SECRET_PARAMETERS = ("token", "key", "secret", "password", "sig", "signature")


def follow(
    integration: Integration,
    *,
    url: str,
    credential: str = "",
    schedule: str = "hourly",
    selection: Selection,
    by: Person,
) -> FollowedSource:
    """Read a source and follow it, or change how a known address is followed. Nothing is saved if it can't be read."""
    source, descriptions = read_first(
        integration, url=url, credential=credential, schedule=schedule, selection=selection, by=by
    )
    return store(source, descriptions, by=by)


def read_first(
    integration: Integration, *, url: str, credential: str, schedule: str, selection: Selection, by: Person
) -> tuple[FollowedSource, list[importers.Description]]:
    """Return the unsaved source and its descriptions. The server may be slow, so hold no lock."""
    permissions.require_writer(by, integration)
    url, credential = _validate_source(url, credential, schedule, selection)
    guards.refuse_typed({"url": url, "only": selection.only, "main_file": selection.main_file})
    source = FollowedSource(
        integration=integration,
        url=url,
        sealed_credential=sealing.get_cipher(sealing.SOURCES).encrypt(credential.encode()) if credential else None,
        contract=selection.contract,
        only=list(selection.only),
        main_file=selection.main_file,
        schedule=schedule,
        due_at=_compute_due_time(schedule),
        followed_by=by,
        read_at=timezone.now(),
    )
    descriptions = _fetch(source)
    source.contract = descriptions[0].name if len(descriptions) == 1 else ""
    return source, descriptions


@transaction.atomic
def store(source: FollowedSource, descriptions: list[importers.Description], *, by: Person) -> FollowedSource:
    """Save what `read_first` returned."""
    integration = locks.lock_integration(source.integration_id)
    _refuse_conflicts(integration, source)
    source.pk = integration.followed_sources.filter(url=source.url).values_list("pk", flat=True).first()
    source.outcome, source.detail = _apply(source, descriptions, by=by)
    source.save()
    _record("description.followed", source, by=by)
    return source


@transaction.atomic
def unfollow(source: FollowedSource, *, by: Person) -> None:
    """Forget a source and its credential. What was imported from it stays."""
    permissions.require_writer(by, source.integration)
    locks.lock_integration(source.integration_id)
    if FollowedSource.objects.filter(pk=source.pk).delete()[0]:
        _record("description.unfollowed", source, by=by)


def read_now(source: FollowedSource, *, by: Person) -> FollowedSource:
    """Read a source on request, and return it with the outcome."""
    permissions.require_writer(by, source.integration)
    _read(source, by=by)
    return source


def list_due_hosts() -> list[str]:
    return sorted({urlsplit(url).netloc for url in _select_due().values_list("url", flat=True)})


def read_due(host: str) -> None:
    """Read the sources on one host whose time has come. Each is read by one worker."""
    ends_at = time.monotonic() + MAX_TURN_SECONDS
    while time.monotonic() < ends_at and (source := _claim(host)):
        try:
            _read(source, by=source.followed_by)
        except Exception as error:
            log.error("Reading source %s failed: %s at %s", source.pk, *locate_error(error))
            _finish(source, Outcome.FAILED, "An internal error occurred. Ask the operator to check the log.")


def _select_due() -> QuerySet[FollowedSource]:
    due = FollowedSource.objects.filter(due_at__lte=timezone.now())
    return due.exclude(integration__state=Integration.State.RETIRED)


@transaction.atomic
def _claim(host: str) -> FollowedSource | None:
    """Take the host's next due source, and set its next time at once, so that no other worker fetches it too."""
    due = _select_due().filter(url__regex=rf"^[^/]*//{re.escape(host)}([/?]|$)")
    source = due.select_for_update(skip_locked=True, of=("self",)).order_by("due_at").first()
    if source is not None:
        source.due_at = _compute_due_time(source.schedule)
        source.save(update_fields=("due_at",))
    return source


def _read(source: FollowedSource, *, by: Person) -> None:
    try:
        if not (by.is_active and permissions.may_change(by) and permissions.may_edit(by, source.integration)):
            raise NotAllowed(f"{by.name} can no longer edit this integration.", "Follow the URL again yourself.")
        descriptions = _fetch(source)
        with transaction.atomic():
            locks.lock_integration(source.integration_id)
            # Another reading that finished in the meantime may have seen a newer state.
            if FollowedSource.objects.filter(pk=source.pk, read_at=source.read_at).exists():
                _finish(source, *_apply(source, descriptions, by=by))
    except DomainError as error:
        _finish(source, Outcome.FAILED, f"{error.message.rstrip('.')}. {error.fix}")


def _fetch(source: FollowedSource) -> list[importers.Description]:
    sealed = source.sealed_credential
    try:
        credential = sealing.get_cipher(sealing.SOURCES).decrypt(bytes(sealed)).decode() if sealed else ""
    except InvalidToken:
        raise Conflict("The token was encrypted with a different SECRET_KEY.", "Enter it again.") from None
    with uploads.convert_errors(source.url):
        folder = remote_files.open_folder(source.url, credential, settings.SOURCE_NETWORKS)
    selection = Selection(source.contract, tuple(source.only), source.main_file)
    return description_updates.read(source.integration, folder, selection)


def _apply(source: FollowedSource, descriptions: list[importers.Description], *, by: Person) -> tuple[str, str]:
    try:
        draft = description_updates.apply(source.integration, descriptions, by=by)
    except Conflict as error:
        return Outcome.WAITING, f"The API description has changed. {error.message}"
    return (Outcome.CHANGED, f"The change was saved to draft {draft.version}.") if draft else (Outcome.UNCHANGED, "")


@transaction.atomic
def _finish(source: FollowedSource, outcome: str, detail: str) -> None:
    should_notify = outcome == Outcome.CHANGED or (outcome == Outcome.FAILED and source.outcome != outcome)
    source.outcome = outcome
    source.detail = truncate(detail, 3_000)
    source.read_at = timezone.now()
    exists = FollowedSource.objects.filter(pk=source.pk).update(
        outcome=outcome, detail=source.detail, read_at=source.read_at
    )
    if exists and should_notify:
        integration_notices.notify_source_read(source)


def _validate_source(url: str, credential: str, schedule: str, selection: Selection) -> tuple[str, str]:
    validator = Validator(verbatim=True)
    url = validator.clean_line("url", url.partition("#")[0], max_length=2_000)
    url = quote(url, safe="%/:?&=@[]+,;$!*'()", errors="replace")
    credential = validator.clean_line("credential", credential, max_length=4_000, required=False)
    if url_problem := outgoing_http.check_url(url, settings.SOURCE_NETWORKS) or (
        "is too long" if len(url) > 2_000 else ""
    ):
        validator.add_error(
            "url", url_problem, "Enter a URL that begins with https://, and the token in its own field."
        )
    elif any(name.lower().endswith(SECRET_PARAMETERS) for name, _ in parse_qsl(urlsplit(url).query)):
        validator.add_error(
            "url", "contains a token, which every reader would see", "Enter the token in its own field."
        )
    if ":" not in credential and (not credential.isascii() or " " in credential):
        validator.add_error("credential", "is not a token", "Enter only the token, or user:password.")
    if schedule not in FollowedSource.Schedule.values:
        validator.add_error("schedule", "is not one of the choices", "Choose hourly, daily or manual.")
    validator.clean_line("main_file", selection.main_file, max_length=300, required=False)
    validator.clean_line("only", ",".join(selection.only), max_length=2_000, required=False)
    validator.raise_if_invalid()
    return url, credential


def _refuse_conflicts(integration: Integration, source: FollowedSource) -> None:
    if integration.state == Integration.State.RETIRED:
        raise Conflict(f"{integration.name} is retired and can't be changed.", "Create a new integration.")
    others = list(integration.followed_sources.exclude(url=source.url).values_list("contract", flat=True))
    if len(others) >= MAX_SOURCES:
        raise Conflict(f"An integration can follow {MAX_SOURCES} URLs.", "Stop following one first.")
    if source.contract and source.contract in others:
        fix = "Stop following that URL, or enter another name."
        raise Invalid([Problem("contract", f"another URL is followed for {source.contract}", fix)])


def _compute_due_time(schedule: str) -> datetime | None:
    return timezone.now() + INTERVALS[schedule] if schedule in INTERVALS else None


def _record(kind: str, source: FollowedSource, *, by: Person) -> None:
    data = {"url": source.url, "contract": source.contract, "schedule": source.schedule, "only": source.only}
    events.record_change(kind, source.integration, data, by=by)
