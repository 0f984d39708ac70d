"""Tells administrators what the removal of the compatibility switches has changed in their installation."""

from collections.abc import Iterator
from typing import Any

from django.db import transaction

from registry.design.alerts.routes import CHANNELS, plan_alerts
from registry.design.phrases import join_words
from registry.models import DeadLetterSource, HouseRule, OutboxMessage, Person, filter_by_permission
from registry.monitoring import designs
from registry.notifications import kinds
from registry.notifications.notices import notify
from registry.support.page_paths import build_path

KIND = kinds.SWITCHES_REMOVED.name
TITLE = "The upgrade has changed how this registry behaves"
WITHOUT_0_4 = (
    "“Compatibility with 0.4.0” was on, and is gone. Fetch your generated files and alert routes again. If an "
    "operation must not be retried, only the policy <contract>_repeatable retries now. Alert routes no longer take "
    "your own alerts, and their e-mails have another subject. A field added to a response's example is no longer "
    "harmless without a schema, and some findings are stricter or have new keys. The API redrives 600 messages a "
    "minute by default, and no longer counts result_unknown in presumed_resolved."
)
WITHOUT_0_6 = (
    "“Defaults of 0.6.0” was on, and is gone. A changed base URL is no longer breaking, but not compared, "
    "and the sides in a sheet are no longer guessed."
)
IDLE_ROUTES = (
    "These alert routes got all alerts, and now get none, because they name an alert that their record doesn't have. "
    "An alert that now reaches nobody stays in Problems until it has a route."
)


@transaction.atomic
def announce_removed_switches() -> None:
    """Turn the note that the migration `without_switches` left in the outbox into a notice, once."""
    note = OutboxMessage.objects.select_for_update().filter(kind=KIND).first()
    if note is None:
        return
    note.delete()
    if paragraphs := list(_describe_changes(note.payload)):
        administrators = Person.objects.filter(filter_by_permission("manage_catalog"), is_machine=False)
        notify(
            administrators,
            kinds.SWITCHES_REMOVED,
            TITLE,
            "\n\n".join(paragraphs),
            build_path("manual-page", "upgrading"),
        )


def _describe_changes(switches: dict[str, Any]) -> Iterator[str]:
    if switches["followed_0_4"]:
        yield WITHOUT_0_4
        if route_lines := _list_idle_routes():
            yield "\n".join([IDLE_ROUTES, *route_lines])
    if switches["followed_0_6"]:
        yield WITHOUT_0_6
    if places := [source.place for source in DeadLetterSource.objects.filter(pk__in=switches["source_ids"])]:
        yield (
            f"Redrives from {join_words(places)} now only leave out the fields under “Headers to remove”. The upgrade "
            "has listed all mapped failure fields there. If a configuration file describes such a source, pull it "
            "again before you apply it."
        )
    if not switches["had_binding_rules"] and (rule_names := _list_policy_rules()):
        yield (
            "House rules now also bind the settings of each environment and operation, where they only gave hints. "
            f"This concerns {join_words(rule_names)}. Run lint to see what they find."
        )


def _list_idle_routes() -> list[str]:
    """Name the routes of approved and live versions whose words select nothing. The switch gave those every alert."""
    lines = []
    for subject in designs.iter_subjects():
        for record in (subject.record, *(served.record for served in subject.served)):
            for route in plan_alerts(record, subject.slug).idle_routes:
                receiver = f"{CHANNELS[route.channel or '']} {route.target}"
                lines.append(f"- {subject.slug}: “{route.condition}” to {receiver}")
    return list(dict.fromkeys(lines))


def _list_policy_rules() -> list[str]:
    rules = [stored_rule.parse() for stored_rule in HouseRule.objects.all()]
    return [f"“{rule.id}”" for rule in rules if rule.is_about_policy and rule.severity != "suggestion"]
