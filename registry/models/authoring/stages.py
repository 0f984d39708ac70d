"""How far an integration is, from planned to signed and connected (ADR 81)."""

from django.db import models
from django.db.models import Case, F, OuterRef, Q, Value, When
from django.db.models.functions import Coalesce

from ..live_periods import LivePeriod
from ..sql import ExistsForRow
from .integration_filters import get_manager


class Stage(models.TextChoices):
    CONNECTED = "connected", "Signed and connected"
    SIGNED = "signed", "Signed"
    IN_REVIEW = "in_review", "In review"
    UNSIGNED = "unsigned", "Unsigned"
    PLANNED = "planned", "Not running"
    RETIRED = "retired", "Retired"


RUNNING_STAGES = (Stage.CONNECTED, Stage.SIGNED, Stage.IN_REVIEW, Stage.UNSIGNED)


def is_live_in_production(path: str = "") -> Q:
    """Return the condition that production serves a version of the integration.

    `path` leads from the query's rows to their integration, such as "revision__integration__".
    """
    periods = LivePeriod.objects.now().filter(integration=OuterRef(f"{path}pk"), environment__is_production=True)
    return Q(ExistsForRow(periods))


def runs_unsigned(path: str = "") -> Q:
    """Return the condition that an integration is marked as running, and that the mark still counts."""
    return Q(**{f"{path}is_marked_running": True}) & ~Q(**{f"{path}state": "retired"}) & ~is_live_in_production(path)


def is_unsigned_version(revision: str = "revision") -> Q:
    """Return the condition that an integration runs unsigned, and this is its version in force, or else its newest.

    `revision` is the field with the version, or "pk" in a query of versions.
    """
    path = "integration__" if revision == "pk" else f"{revision}__integration__"
    return runs_unsigned(path) & Q(**{revision: Coalesce(F(f"{path}in_force"), F(f"{path}current"))})


def select_stage(path: str = "") -> Case:
    reports = get_manager("InstanceReport").filter(integration=OuterRef(f"{path}pk"), environment__is_production=True)
    # The first two cases take those whose mark no longer counts, so the others needn't ask `runs_unsigned` again.
    is_marked = Q(**{f"{path}is_marked_running": True})
    return Case(
        When(Q(**{f"{path}state": "retired"}), Value(Stage.RETIRED)),
        When(
            Q(**{f"{path}in_force__isnull": False}) & is_live_in_production(path),
            Case(When(ExistsForRow(reports), Value(Stage.CONNECTED)), default=Value(Stage.SIGNED)),
        ),
        When(is_marked & Q(**{f"{path}current__state": "in_review"}), Value(Stage.IN_REVIEW)),
        When(is_marked, Value(Stage.UNSIGNED)),
        default=Value(Stage.PLANNED),
        output_field=models.CharField(),
    )
