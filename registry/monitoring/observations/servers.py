"""Connects environments to the servers that have their telemetry."""

from dataclasses import asdict, dataclass

from django.db import transaction
from django.utils import timezone

from registry.access import permissions
from registry.audit import events
from registry.background import back_off, queues
from registry.models import (
    Environment,
    LeftOutCalls,
    Measurement,
    ObservedReading,
    Person,
    RuleReading,
    TelemetryServer,
)
from registry.monitoring.server_access import Access, clean_access, set_secret
from registry.support.validation import Validator
from registry.telemetry.instrumentation import LABEL_FILTER, WINDOW_VARIABLE
from registry.withholding import guards

WEEK_MINUTES = 7 * 24 * 60
SILENCE_CHOICES = {
    1: "1 minute, to try it",
    60: "1 hour",
    1_440: "1 day",
    WEEK_MINUTES: "7 days",
    35 * 1_440: "35 days",
    100 * 1_440: "100 days",
}
QUERIES = ("calls_query", "errors_query", "latency_query")


@dataclass(frozen=True, slots=True)
class Connection(Access):
    """The settings of a server, apart from its secret."""

    label_filter: str = ""
    calls_query: str = ""
    errors_query: str = ""
    latency_query: str = ""
    silent_after_minutes: int = WEEK_MINUTES


@transaction.atomic
def connect(
    environment: Environment, connection: Connection, *, secret: str | None = None, by: Person
) -> TelemetryServer:
    """Connect a server, or change it. Without `secret`, the stored one stays; "" removes it."""
    permissions.require_telemetry_editor(by)
    Environment.objects.select_for_update(no_key=True).get(pk=environment.pk)
    server = TelemetryServer.objects.select_for_update(no_key=True).filter(environment=environment).first()
    server = server or TelemetryServer(environment=environment)
    validator = Validator(verbatim=True)
    cleaned = _clean(validator, connection)
    set_secret(validator, server, cleaned, secret)
    validator.raise_if_invalid()
    guards.refuse_typed(asdict(cleaned), vars(server))
    changed = [name for name, setting in asdict(cleaned).items() if getattr(server, name) != setting]
    # Names that were silent for longer than the old time are forgotten, so a longer one has to start anew.
    waits_longer = cleaned.silent_after_minutes > max(server.silent_after_minutes, WEEK_MINUTES)
    if waits_longer or set(changed) - {"silent_after_minutes"}:
        server.complete_since = None
    if server.pk and {"tenant", "label_filter"} & set(changed):
        server.pairs.all().delete()  # they may be another environment's
        server.read_at, server.metrics, server.sources = None, [], []
    if server.read_at is None:
        server.past = {"is_due": True}
    for name in changed:
        setattr(server, name, getattr(cleaned, name))
    server.changed_at = timezone.now()
    server.problem = ""
    server.save()
    RuleReading.objects.update_or_create(server=server, defaults={"read_at": None, "problem": ""})
    back_off.forget(f"telemetry/{server.pk}")
    details = {"url": server.url, "changed": changed + ([] if secret is None else ["secret"])}
    events.record("telemetry.connected", by=by, subject=f"environment/{environment.slug}", data=details)
    transaction.on_commit(lambda: queues.wake_worker("registry.tasks.observe"))
    transaction.on_commit(lambda: queues.wake_worker("registry.tasks.read_alerting"))
    return server


@transaction.atomic
def disconnect(server: TelemetryServer, *, by: Person) -> None:
    """Remove the server with what was read from it. Charts keep their past."""
    permissions.require_telemetry_editor(by)
    server.delete()
    for model in (Measurement, ObservedReading, LeftOutCalls):
        model.objects.filter(environment=server.environment).delete()
    subject = f"environment/{server.environment.slug}"
    events.record("telemetry.disconnected", by=by, subject=subject, data={"url": server.url})


def _clean(validator: Validator, connection: Connection) -> Connection:
    label_filter = validator.clean_line("label_filter", connection.label_filter, max_length=500, required=False)
    cleaned = Connection(
        **asdict(clean_access(validator, connection)),
        label_filter=label_filter.removeprefix("{").removesuffix("}").strip().removesuffix(","),
        silent_after_minutes=connection.silent_after_minutes,
        **{
            name: validator.clean_text(name, getattr(connection, name), max_length=4_000, required=False)
            for name in QUERIES
        },
    )
    if cleaned.label_filter and not LABEL_FILTER.fullmatch(cleaned.label_filter):
        validator.add_error(
            "label_filter", "is not a list of matchers", 'Write it like cluster="prod", namespace!="test".'
        )
    if cleaned.silent_after_minutes not in SILENCE_CHOICES:
        validator.add_error("silent_after_minutes", "is not one of the choices", "Choose a time from the list.")
    _check_queries(validator, cleaned)
    return cleaned


def _check_queries(validator: Validator, connection: Connection) -> None:
    if not any(getattr(connection, name) for name in QUERIES):
        return
    for name in QUERIES:
        query = getattr(connection, name)
        if not query and name != "latency_query":
            validator.add_error(name, "is missing", "Enter a query for calls and one for errors.")
        elif query and WINDOW_VARIABLE not in query:
            validator.add_error(name, "has no window", f"Write the range as in rate(calls_total[{WINDOW_VARIABLE}]).")
