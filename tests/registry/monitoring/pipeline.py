"""A team that approves versions, and reports and asks through the API."""

import copy
import threading
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, HTTPServer

from django.utils import timezone

from registry.accounts import tokens
from registry.authoring import revisions
from registry.catalog import entries
from registry.models import Environment, Integration, Person, SyntheticCheck
from registry.monitoring import synthetic_runs
from registry.review import submitting
from tests.api.conftest import make_token_client

API = "/api/v1/integrations/orders-to-payments"


class Pipeline:
    def __init__(self, author, sign, caller):
        self.author = author
        self.sign = sign
        self.client = make_token_client(tokens.issue_personal(name="CI", person=caller, by=caller)[1])

    def edit(self, change):
        draft = revisions.start_draft(Integration.objects.get(), by=self.author)
        document = copy.deepcopy(draft.document)
        change(document)
        return revisions.save(draft, document, by=self.author, if_match=draft.etag)

    def approve(self, change):
        draft = self.edit(change)
        notes = {
            finding.key: "It is a test." for finding in revisions.list_findings(draft) if finding.severity != "hint"
        }
        self.sign(
            submitting.submit(draft, by=self.author, if_match=draft.etag, change_note="Next", justifications=notes)
        )

    def report(self, title, outcome, version=""):
        body = {"version": version, "results": [{"scenario": title, "outcome": outcome}]}
        assert self.client.post(f"{API}/scenario-results", body, content_type="application/json").status_code == 200

    def read_results(self, field="outcome", **query):
        rows = self.client.get(f"{API}/scenario-results", query).json()["scenarios"]
        return {row["scenario"]: row[field] for row in rows}

    def read_gate(self, name, **query):
        """Return the state of one check of can-release."""
        checks = self.client.get(f"{API}/can-release", {"environment": "production", **query}).json()["checks"]
        return next(check["state"] for check in checks if check["name"] == name)


def hold_production():
    entries.save_environment(
        slug="production",
        name="Production",
        position=2,
        is_production=True,
        promoted_from=Environment.objects.get(slug="staging"),
        by=Person.objects.get(username="ada"),
    )


def fix_typo(document):
    document["overview"]["purpose"] += " Really."


def add_operation(document):
    operations = document["contracts"][0]["operations"]
    name = f"list-{len(operations)}"
    operations.append({"name": name, "method": "GET", "path": f"/{name}", "responses": [{"status": 200}]})


@contextmanager
def serve(respond):
    """Yield the URL of a server for which `respond(path)` returns the status and the body."""

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self):
            status, body = respond(self.path)
            self.send_response_only(status)
            self.end_headers()
            self.wfile.write(body.encode())

    with HTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}"
        finally:
            server.shutdown()


def run_again(check):
    SyntheticCheck.objects.filter(pk=check.pk).update(due_at=timezone.now())
    assert synthetic_runs.run_due() == 1
    check.refresh_from_db()
    return check
