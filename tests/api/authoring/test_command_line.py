"""The SDK's commands for records in Git, against a running registry."""

import json
import os
import re
import shlex
import shutil
from datetime import timedelta
from pathlib import Path
from xml.etree import ElementTree

import pytest
import yaml
from django.utils import timezone
from integration_registry.__main__ import main

from registry.accounts import tokens
from registry.authoring import corrections, integrations, revisions
from registry.design.record import addresses, documents
from registry.importing import followed_sources
from registry.importing.description_updates import Selection
from registry.models import Event, Integration, Review, Revision
from tests import sample_data, states
from tests.drafts import save_section
from tests.registry.design.compatibility.sample_apis import describe_call
from tests.registry.importers.samples import PAYMENTS, edit_payments
from tests.registry.review import signing_steps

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


@pytest.mark.long("authoring")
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


@pytest.mark.long("authoring")
def test_lint_reports_lines_in_every_format_and_house_rules_block_review(run):
    shutil.copy(EXAMPLES / "house-rules.yaml", ".")
    assert ": suggestion: " not in run("lint integrations")
    assert ": suggestion: " in run("lint integrations --suggestions")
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


@pytest.mark.long("authoring")
def test_push_keeps_edits_from_the_registry_and_saves_all_files_or_none(run, ann):
    edit("connect_ms: 500", "connect_ms: 400")
    run("push integrations")
    edit("connect_ms: 400", "connect_ms: 300")
    run("push integrations")
    draft = Revision.objects.get(state="draft")
    save_section(draft, "sla", {"rto": "PT1H"}, by=ann, if_match=draft.etag)
    Path("integrations/a-to-b.yml").write_text("name: Ä to B\r\noverview: {criticality: low}", encoding="utf-16")
    assert "edited draft 1.1 in the registry" in run("push integrations", 1)
    assert Integration.objects.count() == 1
    run("push integrations --force")
    assert Integration.objects.get(slug="a-to-b").name == "Ä to B"


@pytest.mark.long("authoring")
def test_sync_sends_a_folder_and_exit_codes_tell_failures_apart(run, file_host, monkeypatch):
    for files, code, output in (
        (PAYMENTS, 0, "draft 1.1"),
        (PAYMENTS, 0, "No changes"),
        (edit_payments("../s", "../x"), 1, "line 7"),
    ):
        write_description(files)
        assert output in run("sync orders-to-payments api --fail-on breaking", code)
    assert "follows no URL" in run("sync orders-to-payments", 2)
    assert "gone.yaml" in run("lint gone.yaml", 2)
    assert "not from a registry" in run(f"pull --records --to . --url {file_host.url}", 3)
    monkeypatch.setenv("REGISTRY_TOKEN", "reg_wrong")
    assert "unknown, expired or revoked" in run("lint integrations", 3)


@pytest.fixture
def colleague(approved):
    return sample_data.create_person("bea", "Bea Brook", group="lead-architects")


@pytest.mark.long("authoring")
@pytest.mark.parametrize("command", ["apply --yes", "apply --yes --force", "push --submit"])
def test_a_pulled_draft_is_only_submitted_when_it_is_taken_over(run, approved, colleague, command):
    draft = revisions.start_draft(approved, by=colleague)
    save_section(draft, "sla", {"rto": "PT1H"}, by=colleague, if_match=draft.etag)
    run("pull --records --to integrations")
    events = Event.objects.count()
    output = run(f"{command} integrations -m Faster")
    assert "Bea Brook edited draft 1.1 in the registry, so it is not submitted" in output
    assert Event.objects.count() == events
    assert "has no file here" in run(f"{command} integrations -m Faster --take-over orders", 1)
    assert "Submitted" in run(f"{command} integrations -m Faster --take-over orders-to-payments")
    assert Review.objects.open().get().version == "1.1"


@pytest.mark.long("authoring")
def test_a_colleagues_broken_draft_does_not_block_the_plan(run, approved, colleague):
    draft = revisions.start_draft(approved, by=colleague)
    save_section(draft, "parties", [], by=colleague, if_match=draft.etag)
    run("pull --records --to integrations")
    run("lint integrations", 1)
    assert "0 to change, 1 unchanged, 0 blocked" in run("apply integrations --yes -m Faster")


@pytest.mark.long("authoring")
def test_a_draft_from_a_colleagues_file_is_theirs(run, ann, colleague, monkeypatch):
    own_token = os.environ["REGISTRY_TOKEN"]
    monkeypatch.setenv("REGISTRY_TOKEN", tokens.issue_personal(name="ci", person=colleague, by=colleague)[1])
    edit("connect_ms: 500", "connect_ms: 400")
    run("push integrations")
    monkeypatch.setenv("REGISTRY_TOKEN", own_token)
    assert "so it is not submitted" in run("apply integrations --yes -m Faster")
    edit("connect_ms: 400", "connect_ms: 300")
    assert "Blocked: Bea Brook saved draft 1.1 from a file" in run("push integrations", 1)
    assert Revision.objects.get(state="draft").record.contracts[0].policy.timeouts.connect_ms == 400
    assert "You take that draft over" in run("push integrations --take-over orders-to-payments")
    assert "Submitted" in run("apply integrations --yes -m Faster")


def write_description(files):
    for path, text in files.items():
        Path(path).parent.mkdir(exist_ok=True)
        Path(path).write_bytes(text.encode())


@pytest.mark.long("authoring")
def test_a_description_replaces_a_colleagues_edit_only_with_force(run, ann, colleague, file_host):
    write_description(PAYMENTS)
    run("sync orders-to-payments api")
    file_host.publish(PAYMENTS)
    draft = Revision.objects.get(state="draft")
    followed_sources.follow(draft.integration, url=f"{file_host.url}/api/openapi.yaml", selection=Selection(), by=ann)
    contracts = draft.document["contracts"]
    contracts[0]["operations"][0]["summary"] = "Ask legal"
    save_section(draft, "contracts", contracts, by=colleague, if_match=draft.etag)
    write_description(edit_payments("required: false", "required: true"))
    assert "Saved to draft 1.1" in run("sync orders-to-payments api")

    reworded = edit_payments("Reserve an", "Hold an")
    write_description(reworded)
    file_host.publish(reworded)
    for command in ("sync orders-to-payments api", "sync orders-to-payments"):
        assert "Bea Brook edited draft 1.1, and the description would replace" in run(command, 1)
    assert Revision.objects.get(state="draft").record.contracts[0].operations[0].summary == "Ask legal"
    run("sync orders-to-payments api --force")
    assert Revision.objects.get(state="draft").record.contracts[0].operations[0].summary == "Hold an amount"


@pytest.mark.slow
def test_sync_of_one_file_needs_its_schemas_but_not_its_documentation(run):
    description = "openapi: 3.1.0\ninfo: {title: Stock}\npaths: {/stock: {get: {}}}\n"
    write_description({"api/stock.yaml": description + "x-topics: [{content: {$ref: ./start.md}}]"})
    output = run("sync orders-to-payments api/stock.yaml")
    assert "The documentation in ./start.md is not among the files." in output
    assert "Harmless: " in output
    write_description({"api/stock.yaml": description + "x-webhooks: {$ref: ./hooks.yaml}"})
    assert "Only one file was sent." in run("sync orders-to-payments api/stock.yaml", 1)


@pytest.mark.slow
def test_sync_names_its_questions_and_takes_their_answers(run):
    description = (
        "openapi: 3.1.0\ninfo: {title: Stock}\npaths: {/stock: {get: {}}}\nservers: [{url: https://s.example}]"
    )
    write_description({"api/stock.yaml": description})
    assert "Answer with environment=NAME=https://s.example" in run("sync orders-to-payments api/stock.yaml")
    assert "Saved to draft" in run("sync orders-to-payments api/stock.yaml --environment staging=https://s.example")
    assert "takes no option" in run("sync orders-to-payments --topic stock", 2)


@pytest.mark.long("authoring")
def test_a_description_comes_with_its_record(run):
    Path("api.json").write_text(json.dumps(describe_call()))
    option = "--description orders-to-payments=api.json"
    assert "Only the records were compared" in run("plan integrations")
    assert "INTEGRATION=PATH" in run("plan integrations --description api.json", 2)
    assert "Draft saved" in run(f"push integrations {option}")
    assert "Submitted" in run(f"apply integrations {option} --yes -m Described")
    assert "0 to change" in run(f"plan integrations {option}")


def approve_in_console(author, sign, address, new_value, editor=None):
    draft = revisions.start_draft(Integration.objects.get(), by=author)
    document = documents.dump(addresses.replace(draft.record, address, new_value))
    sign(states.submit(revisions.save(draft, document, by=editor or author, if_match=draft.etag), by=author))


CONNECT = "contracts.0.policy.timeouts.connect_ms"


@pytest.mark.long("authoring")
def test_a_file_never_undoes_what_was_approved_elsewhere(run, ann, sign):
    for old, new in (("500", "400"), ("400", "300")):
        edit(f"connect_ms: {old}", f"connect_ms: {new}")
        run("apply integrations --yes -m Faster")
        sign(Review.objects.open().get())
    approve_in_console(ann, sign, CONNECT, 900)
    edit("purpose: ", "purpose: Also ")
    for command in ("apply --yes -m Reword", "apply --yes --force -m Reword", "plan", "push"):
        assert "would undo its change of contracts[payments-api].policy.timeouts.connect_ms" in run(
            f"{command} integrations", 1
        )
    assert "pull" not in run("plan integrations", 1).lower()
    edit("connect_ms: 300", "connect_ms: 900")
    run("plan integrations")
    edit("connect_ms: 900", "connect_ms: 800")
    [new_base] = re.findall(r'write (base: "\w+")', run("plan integrations", 1))
    FILE.write_text(re.sub("base: .*", new_base, FILE.read_text(), count=1))
    run("plan integrations")
    FILE.write_text(re.sub("base: .*", "base: yesterday", FILE.read_text(), count=1))
    assert "is not what pull wrote" in run("plan integrations", 1)


@pytest.mark.long("authoring")
def test_a_base_is_renewed_by_pull_and_may_be_left_out(run, ann, sign):
    approve_in_console(ann, sign, CONNECT, 900)
    first_text = FILE.read_text()
    FILE.write_text(re.sub("base: .*", "", first_text, count=1))
    assert "connect_ms: 900 -> 500" in run("plan integrations")
    FILE.write_text(first_text.replace("connect_ms: 500", "connect_ms: 900  # ours"))
    run("pull --records --to integrations")
    edit("900  # ours", "700")
    assert "connect_ms: 900 -> 700" in run("plan integrations")


@pytest.mark.long("authoring")
def test_a_copy_of_a_file_does_not_undo_what_a_colleague_applied(run, colleague, sign, monkeypatch):
    first_text = FILE.read_text()
    edit("connect_ms: 500", "connect_ms: 400")
    run("apply integrations --yes -m Faster")
    sign(Review.objects.open().get())
    monkeypatch.setenv("REGISTRY_TOKEN", tokens.issue_personal(name="own", person=colleague, by=colleague)[1])
    FILE.write_text(first_text)
    assert "would undo" in run("plan integrations", 1)


@pytest.mark.long("authoring")
def test_a_file_of_a_draft_knows_the_version_before_it(run, ann, sign):
    for old, new in (("500", "400"), ("400", "300"), ("300", "200")):
        edit(f"connect_ms: {old}", f"connect_ms: {new}")
        run("push integrations")
        if new == "400":
            run("pull --records --to integrations")
    assert Revision.objects.get(state="draft").record.contracts[0].policy.timeouts.connect_ms == 200


@pytest.mark.long("authoring")
def test_the_claim_of_the_same_meaning_only_passes_new_words(run, ann, sign):
    document = sample_data.build_document()
    columns = [{"name": "side", "description": "1 = debit, 2 = credit"}]
    definition = {"file_pattern": "out.csv", "file_format": "csv", "columns": columns}
    file_contract = {"name": "out", "protocol": "file", "operations": [], "definition": definition}
    document["contracts"].append(document["contracts"][0] | file_contract)
    sign(signing_steps.submit(ann, **document))
    run("pull --records --to integrations")
    edit("1 = debit, 2 = credit", "1 = credit, 2 = debit")
    assert "(not compared)" in run("diff integrations --fail-on breaking", 1)
    printed = run("diff integrations --fail-on breaking --same-meaning")
    assert "(not compared)" in printed and "Passed with --same-meaning. Not compared:" in printed
    edit("name: side", "name: sign")
    run("diff integrations --fail-on breaking --same-meaning", 1)


@pytest.mark.long("authoring")
@pytest.mark.parametrize("suffix", [".yaml", ".json"])
def test_pull_gives_a_file_that_was_written_by_hand_its_base(run, ann, sign, suffix):
    text = json.dumps(sample_data.DOCUMENT) if suffix == ".json" else f"---\n# ours\n{yaml.dump(sample_data.DOCUMENT)}"
    FILE.unlink()
    FILE.with_suffix(suffix).write_text(text)
    assert "unchanged" in run("pull --records --to integrations")
    approve_in_console(ann, sign, CONNECT, 900)
    assert "would undo" in run("plan integrations", 1)


@pytest.mark.slow
@pytest.mark.parametrize(
    "lines",
    [
        f"notes: [{{title: Access, text: sk_live_{'a1B2' * 6}}}]",
        f"monitoring: {{alert_routes: [{{channel: pagerduty, target: {'0a1b' * 8}}}]}}",
    ],
)
def test_a_file_with_a_key_is_not_saved(run, lines):
    FILE.write_text(f"{FILE.read_text()}{lines}\n")
    assert "Blocked: Remove the key" in run("push integrations", 1)
    assert Revision.objects.count() == 1


def test_a_plan_says_who_will_sign(run):
    edit("connect_ms: 500", "connect_ms: 400")
    assert "To sign: author, consumer lead, provider lead, platform, approver" in run("plan integrations")


PULL = "pull --records --to integrations"


@pytest.mark.long("authoring")
@pytest.mark.parametrize(
    ("old", "new"),
    [("purpose: ", "purpose: Also "), ("parties:", "parties: [\n"), ("base: ", "notes: [{title: Ours}]\n# base: ")],
    ids=["a value", "half an edit", "without a base"],
)
def test_pull_only_overwrites_an_edit_with_force(run, ann, sign, old, new):
    approve_in_console(ann, sign, CONNECT, 900)
    edit(old, new)
    edited_text = FILE.read_text()
    for options in ("", "--revision in-force", "--revision 1.0"):
        assert "--force" in run(f"{PULL} {options}", 1)
        assert FILE.read_text() == edited_text
    run(f"{PULL} --force")
    run("diff integrations --fail-on change")


@pytest.mark.long("authoring")
def test_pull_overwrites_what_the_registry_has_saved(run, ann, sign, colleague):
    approve_in_console(ann, sign, CONNECT, 900)
    assert "version 1.1" in run(PULL)
    edit("connect_ms: 900", "connect_ms: 400")
    run("push integrations")
    draft = Revision.objects.get(state="draft")
    save_section(draft, "sla", {"rto": "PT1H"}, by=colleague, if_match=draft.etag)
    assert "version 1.2" in run(PULL)
    run(f"{PULL} --revision in-force")
    assert "connect_ms: 900" in FILE.read_text()


@pytest.mark.long("authoring")
def test_pull_keeps_a_return_to_old_values_and_a_draft_that_was_discarded(run, ann, sign):
    approve_in_console(ann, sign, CONNECT, 900)
    run(PULL)
    edit("connect_ms: 900", "connect_ms: 500")
    run(PULL, 1)
    edit("connect_ms: 500", "connect_ms: 400")
    run("push integrations")
    draft = Revision.objects.get(state="draft")
    corrections.discard_draft(draft, by=ann, if_match=draft.etag)
    run(PULL, 1)


@pytest.mark.long("authoring")
def test_pull_keeps_a_justification_that_no_review_has(run):
    edit("read_ms: 2000", "read_ms: 9000")
    run("push integrations")
    warning = next(row for row in json.loads(run("lint integrations --format json")) if row["severity"] == "warning")
    FILE.write_text(f'{FILE.read_text()}justifications: {{"{warning["code"]} {warning["path"]}": It is a batch.}}\n')
    run(f"{PULL} --revision in-force", 1)


@pytest.mark.long("authoring")
def test_pull_writes_the_other_files_beside_an_edited_one(run, ann):
    integrations.create(name="Other", slug="other", document=sample_data.build_document(), by=ann)
    edit("connect_ms: 500", "connect_ms: 400")
    run(PULL, 1)
    assert FILE.with_stem("other").exists()


@pytest.mark.long("authoring")
def test_a_file_without_a_base_does_not_undo_what_another_account_saved(run, ann, colleague, sign):
    FILE.write_text(re.sub("base: .*", "", FILE.read_text(), count=1))
    for old, new in (("500", "400"), ("400", "300")):
        edit(f"connect_ms: {old}", f"connect_ms: {new}")
        run("apply integrations --yes -m Faster")
        sign(Review.objects.open().get())
    approve_in_console(ann, sign, CONNECT, 900, editor=colleague)
    refusal = run("apply integrations --yes --force -m Again", 1)
    assert "has no base" in refusal and "would undo its change of contracts[payments-api].policy.timeouts" in refusal
    edit("connect_ms: 300", "connect_ms: 900")
    edit("purpose: ", "purpose: Also ")
    run("apply integrations --yes -m Reword")
    sign(Review.objects.open().get())
    edit("connect_ms: 900", "connect_ms: 800")
    run("plan integrations")


@pytest.mark.long("authoring")
@pytest.mark.parametrize("has_base", [True, False])
def test_a_file_does_not_undo_the_return_to_its_own_earlier_record(run, ann, colleague, sign, has_base):
    if not has_base:
        FILE.write_text(re.sub("base: .*", "", FILE.read_text(), count=1))
    for old, new in (("500", "400"), ("400", "300")):
        edit(f"connect_ms: {old}", f"connect_ms: {new}")
        run("apply integrations --yes -m Faster")
        sign(Review.objects.open().get())
    approve_in_console(ann, sign, CONNECT, 400, editor=colleague)
    assert "would undo" in run("plan integrations", 1)


@pytest.mark.long("authoring")
def test_a_file_without_a_base_may_change_what_another_account_only_created(run, colleague, monkeypatch):
    monkeypatch.setenv("REGISTRY_TOKEN", tokens.issue_personal(name="own", person=colleague, by=colleague)[1])
    FILE.write_text(re.sub("base: .*", "", FILE.read_text(), count=1))
    for old, new in (("500", "400"), ("400", "300")):
        edit(f"connect_ms: {old}", f"connect_ms: {new}")
        run("push integrations")


@pytest.mark.long("authoring")
def test_a_file_without_a_base_does_not_undo_an_edit_of_its_first_draft(run, ann, colleague, sign):
    Path("refunds.yaml").write_text(yaml.dump(sample_data.DOCUMENT))
    run("push refunds.yaml")
    draft = Revision.objects.get(state="draft")
    document = documents.dump(addresses.replace(draft.record, CONNECT, 900))
    sign(states.submit(revisions.save(draft, document, by=colleague, if_match=draft.etag), by=ann))
    assert "would undo" in run("push refunds.yaml", 1)


EDITED_PARTS = {
    "name": ('name: "', 'name: "Our '),
    "justifications": ("parties:", 'justifications: {"some-warning sla": It is a batch.}\nparties:'),
    "comments": ("parties:", "parties: # agreed with Paul"),
    "$schema": ("parties:", "$schema: record.json\nparties:"),
}


@pytest.mark.long("authoring")
def test_pull_keeps_an_edit_of_any_part_and_names_a_way_out_that_works(run, ann, sign):
    pulled_text = FILE.read_text()
    approve_in_console(ann, sign, CONNECT, 900)
    for part, (old, new) in (EDITED_PARTS | {"record": ("purpose: ", "purpose: Also ")}).items():
        FILE.write_text(pulled_text)
        edit(old, new)
        edited_text = FILE.read_text()
        refusal = run(PULL, 1)
        assert f"hasn't saved its {part}." in refusal
        assert "empty folder" in refusal and "Apply" not in refusal
        assert FILE.read_text() == edited_text
    run(f"{PULL} --force")
    edit("purpose: ", "purpose: Also ")
    assert "Apply it first" in run(PULL, 1)
    run("push integrations")
    run(PULL)


@pytest.mark.long("authoring")
def test_pull_follows_a_rename_and_keeps_the_comments_at_the_top(run, ann, sign):
    heading = "# yaml-language-server: $schema=record.json\n\n# Ours\n"
    edit("purpose: ", "purpose: 'See #7'\n  # was: ")
    FILE.write_text(re.sub(" *# was: .*\n", "", heading + FILE.read_text()))
    run("apply integrations --yes -m Reword")
    sign(Review.objects.open().get())
    corrections.rename(Integration.objects.get(), name="Checkout", by=ann)
    approve_in_console(ann, sign, CONNECT, 900)
    assert "Rename this one" not in run("plan integrations", 1)
    run(PULL)
    assert FILE.read_text().startswith(f'{heading}name: "Checkout"')
    edit('name: "', 'name: "Our ')
    assert "Rename this one in the console" in run("plan integrations")


@pytest.mark.long("authoring")
def test_apply_sets_the_due_date_and_asks_readers(run):
    edit("connect_ms: 500", "connect_ms: 400")
    due_on = timezone.now().date() + timedelta(days=2)
    run(f"apply integrations --yes -m Faster --due {due_on} --reader cora --reader paul")
    review = Review.objects.open().get()
    assert (review.due_at.date(), review.revision.readers.count()) == (due_on, 2)
