"""Owners hear once that a record retries writes which take no idempotency key."""

from importlib import import_module

import pytest
from django.db import connection

from registry.authoring import rechecks, revisions
from registry.models import IndexedFinding, Notice
from registry.review import submitting

MIGRATION = import_module("registry.migrations.0093_check_keyless_writes")


def add_cashouts(draft, by, policies=()):
    [contract] = draft.document["contracts"]
    payment = contract["operations"][0] | {"headers": [{"name": "Idempotency-Key"}]}
    contract["operations"] = [payment, payment | {"name": "cash-out", "path": "/cashouts", "headers": []}]
    contract["policy"]["operations"] = list(policies)
    return revisions.save(draft, draft.document, by=by, if_match=draft.etag)


def upgrade():
    IndexedFinding.objects.all().delete()
    with connection.cursor() as cursor:
        cursor.execute(MIGRATION.MAKE_DUE)
    assert rechecks.recheck() == 1
    return list(Notice.objects.filter(kind="integration.keyless_writes"))


@pytest.mark.long("authoring")
def test_owners_are_told_once_of_a_served_version_although_the_draft_is_corrected(draft, ann, cora, sign):
    draft = add_cashouts(draft, ann)
    reasons = {finding.key: "As imported." for finding in revisions.list_findings(draft)}
    sign(submitting.submit(draft, by=ann, if_match=draft.etag, change_note="Imported", justifications=reasons))
    no_retries = {"operation": "cash-out", "retry": {"max_retries": 0}}
    add_cashouts(revisions.start_draft(draft.integration, by=ann), ann, [no_retries])
    notices = upgrade()
    assert {notice.person for notice in notices} == {ann, cora}
    assert "POST /cashouts" in notices[0].text
    assert IndexedFinding.objects.get(code="write-without-key").revision == draft
    assert upgrade() == notices


@pytest.mark.parametrize(
    ("policy", "is_told"),
    [({"timeouts": {"read_ms": 900}}, True), ({"idempotent": True}, False), ({"retry": {"max_retries": 0}}, False)],
)
def test_only_a_decision_about_retries_ends_the_finding(draft, ann, policy, is_told):
    add_cashouts(draft, ann, [{"operation": "cash-out", **policy}])
    assert bool(upgrade()) == is_told
