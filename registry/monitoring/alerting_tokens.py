"""Notices when the token of Alertmanager's webhook, or that of the job that fetches the rules, stops working."""

from django.utils import timezone

from registry.access import permissions
from registry.access.token_pauses import compute_pause_time
from registry.models import AlertingToken, Token

Purpose = AlertingToken.Purpose
EFFECTS = {
    Purpose.REPORTING: "Alertmanager can't report alerts to the registry, because its token no longer works.",
    Purpose.FETCHING: "The alert rules aren't updated, because the token that fetched them no longer works.",
}


def record_use(purpose: Purpose, token: object) -> None:
    """Remember which token was last used for a purpose. A request from a browser has none."""
    if not isinstance(token, Token) or token.person is None or token.person.is_external:
        return
    now = timezone.now()
    uses = AlertingToken.objects.all()
    if purpose == Purpose.FETCHING:
        # The command and the webhook share a token, and the webhook may have nothing to report for weeks.
        shared = uses.filter(purpose=Purpose.REPORTING, token__in=uses.filter(purpose=purpose).values("token"))
        shared.exclude(token=token).delete()
    use = AlertingToken(purpose=purpose, token=token, used_at=now)
    uses.bulk_create([use], update_conflicts=True, unique_fields=("purpose",), update_fields=("token", "used_at"))


def list_problems(*purposes: Purpose) -> list[str]:
    uses = AlertingToken.objects.filter(purpose__in=purposes or list(Purpose)).select_related("token__person")
    return [EFFECTS[Purpose(use.purpose)] for use in uses.order_by("purpose") if not _is_working(use)]


def _is_working(use: AlertingToken) -> bool:
    person, now = use.token.person, timezone.now()
    if person is None or not person.is_active or not use.token.is_valid_at(now):
        return False
    pauses_at = compute_pause_time(person)
    if pauses_at and pauses_at <= now:
        return False
    return use.purpose == Purpose.FETCHING or permissions.may_report_alerts(person)
