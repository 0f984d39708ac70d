"""Up to 0.8.0, every environment had the alerts of the newest approved version. An upgrade names who is affected."""

from collections.abc import Iterator

from registry.design.alerts.changes import list_alert_changes
from registry.design.alerts.routes import can_page_in
from registry.formats.monitoring.subject import build_plan
from registry.services.monitoring import designs


def describe_changed_alerts() -> Iterator[str]:
    for subject in designs.iter_subjects():
        for environment in subject.environments:
            served = subject.as_served_in(environment.slug)
            if served.version == subject.version:
                continue
            can_page = can_page_in(environment, subject.environments)
            changes = list_alert_changes(build_plan(subject), build_plan(served), environment.slug, can_page=can_page)
            if details := " ".join(changes):
                yield (
                    f"{subject.slug}: {environment.slug} gets the alerts of {served.version}, which is live there, "
                    f"instead of those of {subject.version}. {details}"
                )
