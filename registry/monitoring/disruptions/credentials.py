"""Synthetic checks that get no token. They raise no alert, so their owners are told in every environment."""

from collections.abc import Collection, Iterator

from registry.models import DisruptionWatch, SyntheticCheck
from registry.monitoring.disruptions.symptoms import Kind, State, Symptom
from registry.notifications import kinds
from registry.support.page_paths import build_path


def read_symptoms(keys: Collection[str], _: DisruptionWatch) -> Iterator[Symptom]:
    checks = SyntheticCheck.objects.running().filter(outcome="").exclude(token_endpoint="")
    for check in checks.select_related("integration", "environment").defer("integration__search_text"):
        if not check.lacks_credentials and str(check.pk) not in keys:
            continue
        overview = build_path("integration", check.integration.slug)
        yield Symptom(
            key=str(check.pk),
            state=State.FAILING if check.lacks_credentials else State.UNCLEAR,
            observed_at=check.checked_at,
            environment=check.environment,
            group=f"credentials/{check.integration.slug}",
            group_name=check.integration.name,
            name=f"The check of {check.contract}",
            problem=f"{check.detail} Until that is corrected, it doesn't notice an outage.",
            page=f"{overview}?environment={check.environment.slug}&show=checks#checks",
            integration=check.integration,
        )


KIND = Kind(
    name="credentials",
    read=read_symptoms,
    title="Check can't sign in",
    failure_kind=kinds.CHECK_FAILED,
    records_events=False,
)
