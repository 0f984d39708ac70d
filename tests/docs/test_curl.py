"""The manual's calls of the API run with curl against a registry."""

import json
import os
import re
import shutil
import subprocess

import pytest

from registry.accounts import tokens
from registry.authoring import integrations, revisions
from server.places import PROJECT
from tests import states
from tests.api.conftest import issue_service_token as issue_service_token
from tests.docs.checked_blocks import CALLS
from tests.overviews.transfers import build_contract
from tests.programs import find_program
from tests.sample_data import build_document, get_group

pytestmark = pytest.mark.programs
CONFLUENCE_EXPORT = """\
MIME-Version: 1.0
Content-Type: multipart/related; boundary="part"

--part
Content-Type: text/html; charset=UTF-8

<html><body><h1>Slots</h1><p>Lorries book a dock.</p></body></html>
--part--
"""


@pytest.fixture
def run(transactional_db, live_server, approved, ada, tmp_path):
    """Run a script in which every call has to succeed, and return its output. It can only reach the test's registry."""
    ada.groups.add(get_group("lead-architects"))
    personal_token = tokens.issue_personal(name="ci", person=ada, by=ada)[1]

    def run_script(script, token=personal_token):
        script = re.sub(r"https://registry\.example\.com|http://127\.0\.0\.1:8000", "$R", script)
        assert not re.search("://|localhost", script), script
        variables = dict.fromkeys(("R", "REGISTRY_URL"), live_server.url)
        variables |= dict.fromkeys(("TOKEN", "REGISTRY_TOKEN"), token) | {"AUTH": f"Authorization: Bearer {token}"}
        strict_curl = f'curl() {{ {find_program("curl")} --fail --show-error --max-time 30 "$@"; }}\n'
        process = subprocess.run(
            [find_program("bash"), "-euo", "pipefail", "-c", strict_curl + script],
            cwd=tmp_path,
            env=variables | {"PATH": os.environ["PATH"]},
            capture_output=True,
            text=True,
        )
        assert process.returncode == 0, process.stderr
        return process.stdout

    return run_script


@pytest.mark.long("authoring")
def test_files_are_imported_and_exported(run, tmp_path):
    find_program("jq")
    (tmp_path / "Slots.doc").write_text(CONFLUENCE_EXPORT)
    assert "Lorries book a dock." in run(CALLS["confluence"].script)
    shutil.copy(PROJECT / "tests/corpus/importers/lockers.asyncapi.yaml", tmp_path / "orders.asyncapi.yaml")
    assert json.loads(run(CALLS["import"].script))["format"] == "asyncapi"
    run(CALLS["export"].script)
    [export] = tmp_path.glob("orders-to-payments*")
    assert "openapi" in export.read_text()
    # The last line installs the file in the reader's Prometheus.
    run(CALLS["rules"].script.partition("\ntest -s")[0])
    assert "groups:" in (tmp_path / "new.yml").read_text()


def test_a_draft_is_read_and_written(run, approved, ann, tmp_path):
    revisions.start_draft(approved, by=ann)
    read, write = CALLS["draft"].script.split("\n", 1)
    run(read)
    [etag] = re.findall('(?i)^etag: (".+")', (tmp_path / "headers.txt").read_text(), re.MULTILINE)
    assert "payments-api" in run(re.sub('(?<=If-Match: )".+"', etag, write))


@pytest.mark.long("authoring")
def test_one_value_is_changed(run):
    assert json.loads(run(CALLS["value"].script))["contracts"][0]["policy"]["timeouts"]["connect_ms"] == 450


@pytest.mark.long("authoring")
def test_lists_are_changed(run, issue_service_token):
    token, _ = issue_service_token("order-service", "production")
    output = run(CALLS["lists"].script.replace("/7/", f"/{token.pk}/"))
    assert '"slug":"search"' in output and '"is_active":false' in output


def test_a_service_reads_its_settings_and_reports(run, issue_service_token, tmp_path):
    _, token = issue_service_token("order-service", "production")
    first_answer = run(CALLS["first"].script, token)
    assert [name for name in re.findall(r'"[\w-]+":', CALLS["first"].text) if name not in first_answer] == []
    response = run(CALLS["read"].script, token)
    for header in re.findall(r"^([\w-]+): ", CALLS["read"].text, re.MULTILINE):
        assert f"\n{header.lower()}: " in response.lower()
    [etag] = re.findall('(?i)^etag: (".+")', response, re.MULTILINE)
    assert "304 Not Modified" in run(CALLS["poll"].script.replace('"17-6d0c…"', etag), token)
    # The stream of the second line never ends.
    long_poll = CALLS["wait"].script.splitlines()[0].replace("after=17", "after=0")
    assert json.loads(run(long_poll, token))["release"] == 1

    run(CALLS["format"].script, token)
    assert "resilience4j" in (tmp_path / "application-registry.yml").read_text()
    answer = run(CALLS["report"].script.replace("9f1b…", "9f1b" * 16), token)
    assert json.loads(answer) == json.loads(CALLS["report"].text.splitlines()[-1])


@pytest.mark.long("authoring")
def test_a_job_reports_its_file(run, catalog, ann, ada, sign):
    contract = build_contract("file", "order-service", "payment-service")
    contract["definition"] |= {"file_pattern": "settlement-{date}.csv", "file_format": "csv"}
    contract["authentication"] = {"type": "ssh_key"}
    document = build_document(contracts=[contract])
    document["overview"]["type"] = "file_based"
    ledger = integrations.create(name="Ledger", slug="payments-to-ledger", document=document, by=ann)
    sign(states.submit(ledger.revisions.get(), by=ann))
    holder = {"system": catalog.systems["order-service"], "environment": catalog.environments["production"]}
    _, token = tokens.issue_service(name="job", **holder, by=ada)
    assert json.loads(run(CALLS["delivery"].script, token))["contract"] == contract["name"]
