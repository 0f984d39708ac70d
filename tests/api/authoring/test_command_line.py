"""The SDK's commands for records in Git, against a running registry."""

import json
import re
import shlex
import shutil
from pathlib import Path
from xml.etree import ElementTree

import pytest
from integration_registry.__main__ import main

from registry.models import Event, Integration, Review, Revision
from registry.services.accounts import tokens
from registry.services.authoring import revisions
from tests.registry.importers.samples import PAYMENTS, edit_payments

EXAMPLES = Path(__file__).parents[3] / "docs/examples"
FILE = Path("integrations/orders-to-payments.yaml")


@pytest.fixture
def run(transactional_db, live_server, approved, ann, tmp_path, monkeypatch, capsys):
    """`run(command, exit_code)` returns the output. The folder `integrations` has been pulled."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("REGISTRY_URL", live_server.url)
    monkeypatch.setenv("NO_PROXY", "*")
    monkeypatch.setenv("REGISTRY_TOKEN", tokens.issue_personal(name="ci", person=ann, by=ann)[1])

    def output(command, exit_code=0):
        code, printed = main(shlex.split(command)), "".join(capsys.readouterr())
        assert code == exit_code, printed
        return printed

    output("pull --records --to integrations")
    return output


def edit(old, new):
    """Change the file, and return the number of the line."""
    before = FILE.read_text()
    FILE.write_text(before.replace(old, new))
    return before[: before.index(old)].count("\n") + 1


def test_the_ci_examples_submit_a_change_once(run):
    edit("parties:", "# ours\nparties:")
    run("pull --records --to integrations")
    assert "# ours" in FILE.read_text()
    run("diff integrations --fail-on change")
    edit("connect_ms: 500", "connect_ms: 400")
    assert "connect_ms: 500 -> 400" in run("diff integrations --fail-on change", 1)
    events = Event.objects.count()
    assert "start a draft, submit for review" in run("apply integrations --plan")
    assert "--yes" in run("apply integrations -m Faster", 2)
    assert Event.objects.count() == events
    for example in EXAMPLES.glob("git*.yml"):
        for command in re.findall("python -m integration_registry (.*)", example.read_text()):
            run(command)
    assert (Review.objects.open().get().version, Event.objects.count()) == ("1.1", events + 3)
    edit("path: /payments", "path: /charges")
    run("diff integrations --fail-on breaking", 1)
    assert "is in review" in run("push integrations", 1)


def test_lint_reports_lines_in_every_format_and_house_rules_block_review(run):
    shutil.copy(EXAMPLES / "house-rules.yaml", ".")
    run("lint integrations")
    line = edit("max_retries: 2", "max_retries: 4")
    assert f"{FILE}:{line}: error:" in run("lint integrations", 1)
    assert f"::error file={FILE},line={line},title=house/few-retries::" in run("lint integrations --format github", 1)
    results = json.loads(run("lint integrations --format sarif --fail-on never"))["runs"][0]["results"]
    [place] = next(
        sarif_result["locations"] for sarif_result in results if sarif_result["ruleId"] == "house/few-retries"
    )
    assert place["physicalLocation"] == {"artifactLocation": {"uri": str(FILE)}, "region": {"startLine": line}}
    assert "Blocked: Fix the error house/few-retries" in run("push integrations --submit -m More", 1)
    edit("max_retries: 4", "max_retrys: 4")
    run("lint integrations --format junit --output out/report.xml", 1)
    assert re.search(
        f":{line}: .*Did you mean max_retries", ElementTree.parse("out/report.xml").findtext(".//failure", "")
    )


def test_push_keeps_edits_from_the_registry_and_saves_all_files_or_none(run, ann):
    edit("connect_ms: 500", "connect_ms: 400")
    run("push integrations")
    edit("connect_ms: 400", "connect_ms: 300")
    run("push integrations")
    draft = Revision.objects.get(state="draft")
    revisions.save_section(draft, "sla", {"rto": "PT1H"}, by=ann, if_match=draft.etag)
    Path("integrations/a-to-b.yml").write_text("name: Ä to B\r\noverview: {criticality: low}", encoding="utf-16")
    assert "edited draft 1.1 in the registry" in run("push integrations", 1)
    assert Integration.objects.count() == 1
    run("push integrations --force")
    assert Integration.objects.get(slug="a-to-b").name == "Ä to B"


def test_sync_sends_a_folder_and_exit_codes_tell_failures_apart(run, file_host, monkeypatch):
    for files, code, output in (
        (PAYMENTS, 0, "draft 1.1"),
        (PAYMENTS, 0, "No changes"),
        (edit_payments("../s", "../x"), 1, "line 7"),
    ):
        for path, text in files.items():
            Path(path).parent.mkdir(exist_ok=True)
            Path(path).write_bytes(text.encode())
        assert output in run("sync orders-to-payments api --fail-on breaking", code)
    assert "follows no source" in run("sync orders-to-payments", 2)
    assert "gone.yaml" in run("lint gone.yaml", 2)
    assert "not from a registry" in run(f"pull --records --to . --url {file_host.url}", 3)
    monkeypatch.setenv("REGISTRY_TOKEN", "reg_wrong")
    assert "unknown, expired or revoked" in run("lint integrations", 3)
