"""The queries that every view of the inbox runs."""

from typing import Any

from .people import Person
from .sql import select

_PRESENT = """
SELECT EXISTS (SELECT FROM registry_thread WHERE opened_by_id = %(person)s AND resolved_at IS NULL)
    OR EXISTS (SELECT FROM registry_thread JOIN registry_contribution USING (revision_id)
               WHERE person_id = %(person)s AND resolved_at IS NULL) AS threads,
    EXISTS (SELECT FROM registry_visit JOIN registry_revision revision ON revision.id = revision_id
            WHERE person_id = %(person)s AND revision.state IN ('draft', 'in_review')) AS visits,
    (SELECT min(open_since) FROM registry_deadlettersource) IS NOT NULL AS dead_letters,
    EXISTS (SELECT FROM registry_integration) AS integrations
"""
_DRAFTS = """
SELECT name, slug, purpose, updated_at,
    (SELECT major || '.' || minor FROM registry_revision WHERE id = current_id) AS version,
    (SELECT state FROM registry_review WHERE revision_id = current_id ORDER BY round DESC LIMIT 1) AS last_review
FROM registry_integration WHERE current_id = ANY(ARRAY(
    SELECT id FROM registry_revision WHERE state = 'draft' AND created_by_id = %(person)s
    UNION ALL SELECT id FROM registry_revision WHERE state = 'draft' AND id = ANY(ARRAY(
        SELECT revision_id FROM registry_contribution WHERE person_id = %(person)s))))
ORDER BY updated_at DESC, id DESC LIMIT %(limit)s
"""
_SUBMITTED = """
SELECT name, slug, version, due_at,
    (SELECT count(*) FROM registry_signoff WHERE review_id = review.id AND voided_at IS NULL) AS signed,
    (SELECT sum(value::integer) FROM jsonb_each_text(requirement -> 'minimums')) AS wanted
FROM registry_review review JOIN registry_integration integration ON integration.id = integration_id
WHERE review.state = 'open' AND submitted_by_id = %(person)s ORDER BY submitted_at, review.id LIMIT %(limit)s
"""
_APPROVED = """
SELECT name, slug, (SELECT major || '.' || minor FROM registry_revision WHERE id = revision_id) AS version
FROM registry_review review JOIN registry_integration integration ON integration.id = integration_id
WHERE review.state = 'approved' ORDER BY ended_at DESC, review.id DESC LIMIT %(limit)s
"""
_OVERRIDES = """
SELECT override.id, name, slug, expires_at,
    (SELECT name FROM registry_environment WHERE id = environment_id) AS environment
FROM registry_override override JOIN registry_integration integration ON integration.id = integration_id
WHERE ended_at IS NULL ORDER BY expires_at LIMIT %(limit)s
"""


def present(person: Person) -> Any:
    """Return whether there are `threads` and `visits` of the user, and any `dead_letters` and `integrations`.

    This is much cheaper than building and planning queries that find nothing.
    """
    return select(_PRESENT, person=person.pk)[0]


def drafts(person: Person, *, limit: int) -> list[Any]:
    """Return the drafts that the user created or edited, the latest first."""
    return select(_DRAFTS, person=person.pk, limit=limit)


def submitted(person: Person, *, limit: int) -> list[Any]:
    """Return the open reviews that the user requested, the oldest first."""
    return select(_SUBMITTED, person=person.pk, limit=limit)


def recently_approved(*, limit: int) -> list[Any]:
    return select(_APPROVED, limit=limit)


def active_overrides(*, limit: int) -> list[Any]:
    return select(_OVERRIDES, limit=limit)
