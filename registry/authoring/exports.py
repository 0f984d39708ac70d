"""Loads what an export shows besides the record: authors, history and signatures. Read-only."""

from datetime import UTC

from django.db.models import Value

from registry.authoring import comparisons
from registry.design.record import DesignRecord
from registry.design.record.system_names import collect_spellings
from registry.exporting.catalog_names import CatalogNames
from registry.exporting.markdown import Cover, FullApproval, HistoryRow, Material, SignatureRow
from registry.importers.descriptions.type_names import index_type_names
from registry.models import (
    AttachedFile,
    Description,
    Environment,
    Organisation,
    Review,
    Revision,
    Role,
    SignOff,
    System,
    Team,
)
from registry.models.review.reviews import list_document_roles


def load_attachments(record: DesignRecord) -> dict[str, bytes]:
    """Return the content of the uploaded attachments by name."""
    digests = {attachment.name: attachment.sha256 for attachment in record.attachments if attachment.name}
    contents = dict(AttachedFile.objects.filter(pk__in=digests.values()).values_list("pk", "content"))
    return {name: bytes(contents[digest]) for name, digest in digests.items() if digest in contents}


def build_cover(revision: Revision, earlier_review: Review | None = None) -> Cover:
    """Return the title block, the history, and the signatures of the latest round or of an earlier one."""
    integration = revision.integration
    past_revisions = (
        integration.revisions.filter(number__lte=revision.number)
        .exclude(state="discarded", number__lt=revision.number)
        .select_related("created_by")
        .order_by("number")
    )
    review = earlier_review or Review.objects.filter(revision=revision).order_by("-round").first()
    revision_day = revision.approved_at or revision.updated_at
    day = earlier_review.submitted_at if earlier_review else revision_day
    sign_offs = [sign_off for sign_off in review.sign_offs.all() if sign_off.voided_at is None] if review else []
    return Cover(
        name=integration.name,
        slug=integration.slug,
        version=(earlier_review or revision).version,
        date=f"{day:%Y-%m-%d}",
        author=revision.created_by.name,
        status=(earlier_review or revision).get_state_display(),
        reviewers=tuple(
            sign_off.signed_name for sign_off in sign_offs if sign_off.role != Role.AUTHOR or sign_off.is_alone
        ),
        history=tuple(
            HistoryRow(
                past_revision.version,
                f"{past_revision.created_at:%Y-%m-%d}",
                past_revision.created_by.name,
                past_revision.change_note,
            )
            for past_revision in past_revisions
        ),
        full_approval=_load_full_approval(review) if review and sign_offs else None,
        load_material=_load_material,
        load_names=_load_names,
        load_type_names=lambda: _load_type_names(revision),
        signatures=tuple(row for role in list_document_roles(review) for row in _build_signature_rows(role, sign_offs)),
    )


def _load_full_approval(review: Review) -> FullApproval | None:
    if not review.requirement.get("is_wording"):
        return None
    approvals = Review.objects.filter(integration=review.integration_id, state=Review.State.APPROVED, pk__lt=review.pk)
    full_review = approvals.exclude(requirement__contains={"is_wording": True}).defer("document").latest("pk")
    sign_offs = list(full_review.sign_offs.filter(voided_at=None))
    rows: list[SignatureRow] = []
    for role in list_document_roles(full_review):
        rows += [row for row in _build_signature_rows(role, sign_offs) if row.name]
    earlier_requirements = approvals.filter(pk__gt=full_review.pk).values_list("requirement", flat=True)
    requirements = [*earlier_requirements, review.requirement]
    changes_descriptive = any("changes_descriptive" in requirement for requirement in requirements)
    # A review keeps the draft's number, such as 0.1 for what was approved as 1.0.
    return FullApproval(full_review.revision.version, tuple(rows), changes_descriptive)


def _load_type_names(revision: Revision) -> dict[frozenset[str], str]:
    contents: list[bytes] = []
    for description in (
        Description.objects.for_revision(revision).filter(format__in=("openapi", "asyncapi")).defer(None)
    ):
        contents += comparisons.read_files(description).values()
    return index_type_names(contents)


def _load_names(record: DesignRecord) -> CatalogNames:
    """One query."""
    systems = System.objects.with_spellings(collect_spellings(record))
    teams = Team.objects.filter(slug__in=[party.team for party in record.parties]).order_by()
    rows = systems.values_list(Value("systems"), "slug", "name").union(
        teams.values_list(Value("teams"), "slug", "name"),
        Environment.objects.order_by().values_list(Value("environments"), "slug", "name"),
    )
    names_by_kind: dict[str, dict[str, str]] = {}
    for kind, slug, name in rows.order_by():
        names_by_kind.setdefault(kind, {})[slug] = name
    return CatalogNames(**names_by_kind)


def _load_material(record: DesignRecord) -> Material:
    organisation = Organisation.objects.select_related("logo").first() or Organisation()
    return Material(
        organisation=organisation.name,
        logo=bytes(organisation.logo.content) if organisation.logo else b"",
        files=load_attachments(record),
    )


def _build_signature_rows(role: Role, sign_offs: list[SignOff]) -> list[SignatureRow]:
    """Return the signatures of one role, or an empty row if there are none."""
    rows = [
        SignatureRow(
            role.label,
            f"{sign_off.signed_name} (carried over from an earlier round)"
            if sign_off.carried_signature
            else sign_off.signed_name,
            f"{sign_off.signed_at.astimezone(UTC):%Y-%m-%d %H:%M:%S} UTC",
            f"{sign_off.meaning} Ed25519 {sign_off.signature}",
            sign_off.meaning,
        )
        for sign_off in sign_offs
        if sign_off.role == role
    ]
    return rows or [SignatureRow(role.label)]
