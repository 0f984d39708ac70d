"""The tables whose text is corrected in a form. They are never masked, or the form would save the marker."""

from registry import models
from registry.models import sql

EDITABLE = (
    models.Person,
    models.Team,
    models.System,
    models.Environment,
    models.Organisation,
    models.CustomField,
    models.HouseRule,
    models.ApprovalRule,
    models.Tag,
    models.Broker,
    models.DeadLetterSource,
    models.SourceDestination,
    models.Webhook,
    models.FollowedSource,
    models.TelemetryServer,
    models.Alertmanager,
    models.NameRule,
    models.SyntheticCheck,
)


def load_editable_ids() -> frozenset[int]:
    """PostgreSQL names the table of each column in an answer by this number."""
    names = [model._meta.db_table for model in EDITABLE]
    return frozenset(row.id for row in sql.select("SELECT unnest(%(names)s::regclass[])::oid AS id", names=names))
