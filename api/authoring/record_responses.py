"""Builds the response bodies for integrations, versions, differences and reviews."""

from typing import Any

from django.db.models import QuerySet

from api import shapes
from api.authoring import shapes as record_shapes
from api.endpoints import build_integration_url
from api.review_waits import list_missing_roles, serialize_waits
from registry.access import scoping
from registry.authoring import verdicts
from registry.design.compatibility import Effect
from registry.design.diff import assess, compare
from registry.design.record import DesignRecord
from registry.models import Integration, Review, Revision, Version
from registry.signing.waits import find_waits

INTEGRATION_FIELDS = (
    *("slug", "name", "project", "state", "type", "criticality", "purpose", "owner__username", "custom_fields"),
    *("review_due_on", "ends_on", "errors", "warnings", "created_at", "updated_at"),
    *("current__major", "current__minor", "current__state", "in_force__major", "in_force__minor", "in_force__state"),
    *("criticality_rank", "findings_rank", "sheet_id"),
)

NOT_COMPARED = "Not compared: "


def select_for_response(**filters: Any) -> QuerySet[Integration]:
    """Select only what a response shows or is sorted by. Each column adds to the time of building the query."""
    return Integration.objects.listing(**filters).with_tags().with_live().with_stage().only(*INTEGRATION_FIELDS)


def serialize_integration(row: Integration) -> record_shapes.Integration:
    return record_shapes.Integration.from_attributes(
        row,
        state=Integration.State(row.state).value,
        owner=row.owner.username if row.owner else None,
        tags=row.tag_slugs,
        live=[
            record_shapes.VersionInEnvironment(environment=live["environment"], version=live["version"])
            for live in row.live
        ],
        newest=serialize_brief_version(row.slug, row.current),
        in_force=serialize_brief_version(row.slug, row.in_force),
        url=build_integration_url(row.slug),
    )


def serialize_brief_version(slug: str, row: Revision | None) -> shapes.VersionInBrief | None:
    if row is None:
        return None
    return shapes.VersionInBrief(
        version=row.version,
        state=Revision.State(row.state).value,
        url=f"{build_integration_url(slug)}/revisions/{row.version}",
    )


def serialize_revision(slug: str, row: Revision) -> record_shapes.Revision:
    return record_shapes.Revision.from_attributes(
        row,
        state=Revision.State(row.state).value,
        based_on=row.based_on.version if row.based_on else None,
        created_by=row.created_by.username,
        url=f"{build_integration_url(slug)}/revisions/{row.version}",
    )


def serialize_difference(
    slug: str, old: Version | None, after: DesignRecord, number: str, verdict: verdicts.Verdict
) -> record_shapes.Difference:
    before = old.record if old else None
    change_data = [
        record_shapes.FieldChange.from_attributes(change, breaking=verdict.get_for_change(change) == "breaking")
        for change in compare(before, after)
    ]
    consequences = [
        record_shapes.Consequence.from_attributes(consequence, sentence=str(consequence))
        for consequence in assess(before, after, verdict.definition_effects, slug=slug)
    ]
    return record_shapes.Difference.model_validate(
        {
            "from": old and old.number,
            "to": number,
            "breaking": verdict.name != "harmless",
            "verdict": verdict.name,
            "not_compared": verdict.not_compared,
            "effects": serialize_effects(verdict.effects),
            "consequences": consequences,
            "changes": change_data,
        }
    )


def list_rewordings(verdict: verdicts.Verdict) -> list[str]:
    """Return the changes that weren't compared, and that are harmless if the new words mean the same."""
    return [f"{NOT_COMPARED}{effect}" for effect in verdict.effects if effect.is_rewording]


def serialize_effects(effects: list[Effect]) -> list[record_shapes.Effect]:
    return [
        record_shapes.Effect.from_attributes(effect, reaches=list(effect.reaches), example=_serialize_example(effect))
        for effect in effects
    ]


def _serialize_example(effect: Effect) -> record_shapes.BreakingExample | None:
    if effect.example is None:
        return None
    return record_shapes.BreakingExample.from_attributes(effect.example, text=effect.example.json)


def serialize_review(row: Review) -> record_shapes.Review:
    return record_shapes.Review.from_attributes(
        row,
        findings=[_serialize_stored_finding(finding) for finding in scoping.redact_stored(row.findings)],
        submitted_by=row.submitted_by.username,
        ended_by=row.ended_by and row.ended_by.username,
        missing_roles=list_missing_roles(row),
        waits=serialize_waits(find_waits(row)),
        sign_offs=[record_shapes.Signature.from_attributes(sign_off) for sign_off in row.sign_offs.all()],
    )


def _serialize_stored_finding(stored_finding: dict[str, Any]) -> record_shapes.Finding:
    fields = dict(stored_finding)
    fields["fix"] = fields.pop("mend")  # A review is frozen, so it keeps the name under which it was stored.
    return record_shapes.Finding.model_validate(fields)
