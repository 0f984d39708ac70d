"""Drafts and rollbacks before a review."""

import json

from registry.authoring import revisions
from registry.models import Integration, Release
from registry.releases import releases
from registry.review import submitting

BASE = "/integrations/orders-to-payments"
SUBMIT, REVIEW, SIGN = f"{BASE}/submit/", f"{BASE}/review/", f"{BASE}/review/sign/approver/"


def roll_back(by, slug="production"):
    first = Release.objects.filter(environment__slug=slug).earliest("number")
    return releases.roll_back(first, by=by, reason="Checkouts time out")


def start_draft(by, *, name="payments-api", **timeouts):
    """Start a draft that changes a word of the purpose, and these timeouts."""
    draft = revisions.start_draft(Integration.objects.get(), by=by)
    document = json.loads(json.dumps(draft.document).replace('"payments-api"', f'"{name}"'))
    document["overview"]["purpose"] += " Really."
    document["contracts"][0]["policy"]["timeouts"] |= timeouts
    return revisions.save(draft, document, by=by, if_match=draft.etag)


def submit(draft, by):
    reasons = {finding.key: "It is a test." for finding in revisions.list_findings(draft)}
    return submitting.submit(draft, by=by, if_match=draft.etag, change_note="Typo", justifications=reasons)
