"""Approves, overrides and checks releases."""

import json
from typing import Any

from registry.authoring import revisions
from registry.models import Environment, Integration, Person, Revision
from registry.monitoring.gates import release_checks
from registry.monitoring.gates.checks import Check
from registry.review import submitting

PATCH: dict[str, Any] = {
    "contracts": {"payments-api": {"retry": {"max_retries": 0}, "circuit_breaker": {"forced": "open"}}}
}


def approve_next(approved: Integration, ann: Person, sign: Any, change: Any, **contract: Any) -> None:
    draft = revisions.start_draft(approved, by=ann)
    document = json.loads(json.dumps(draft.document))
    document["contracts"][0] |= contract
    if change:
        change(document["contracts"][0]["policy"])
    saved = revisions.save(draft, document, by=ann, if_match=draft.etag)
    problems = [finding for finding in revisions.list_findings(saved) if finding.severity != "hint"]
    notes = {finding.key: "It is a test." for finding in problems}
    sign(submitting.submit(saved, by=ann, if_match=saved.etag, change_note="Next", justifications=notes))


def get_states(checks: list[Check]) -> dict[str, str]:
    assert all(bool(check.fix) == (check.state == "failed") for check in checks)
    return {check.name: check.state for check in checks}


def check_release(integration: Integration, environment: str, revision: Revision | None = None) -> dict[str, str]:
    target = Environment.objects.select_related("promoted_from").get(slug=environment)
    assert integration.in_force is not None
    return get_states(release_checks.check_release(integration, revision or integration.in_force, target))
