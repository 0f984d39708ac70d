"""One record in the shapes and formats that people use: each value is right or asked about, and no word is lost."""

import json
import random

import pytest

from registry.design.record import DesignRecord, documents
from registry.design.rules import check
from registry.exporting.markdown import EXPORT_MARK
from registry.importers.accounting.lines import Ledger
from registry.importers.accounting.markup import find_missing_texts
from tests.registry.exporting.samples import export

from ..corpus import get_fields, read_sample
from .document_shapes import (
    CONTRACT,
    START,
    WRITERS,
)
from .sample_documents import import_file, map_notes

SETTINGS = {
    ("Retry Policy", "retry"): {"Max retries": "max_retries", "Timeout per attempt": "attempt_timeout_ms"},
    ("Circuit Breaker", "circuit_breaker"): {"Open duration": "open_seconds", "Minimum calls": "minimum_calls"},
    ("Timeouts", "timeouts"): {"Read timeout": "read_ms", "Connection timeout": "connect_ms"},
}


def draw_document(rng, *, is_clear):
    """Return blocks as (kind, content), and the value of each setting."""
    blocks, values = [*START, ("p", "Protocol: REST")], {}
    for (heading, part), fields in SETTINGS.items():
        rows = []
        for label, field in fields.items():
            number = rng.choice([4, 6, 7, 9])
            values[part, field] = number * 1_000 if field.endswith("_ms") else number
            wordings = [(label, f"{number}")]
            if field.endswith(("_ms", "_seconds")):
                wordings = [(label, f"{number}s"), (label, f"{number}000 ms"), (f"{label} (seconds)", f"{number}")]
            if not is_clear:
                wordings += [
                    (label, f"{number}"),
                    ("Patience", f"{number}"),
                    (f"{label} (staging)", "8"),
                    (label, "TBD"),
                ]
            rows.append(rng.choice(wordings))
        lines = [": ".join(row) for row in rows]
        shapes = [
            [("table", rows)],
            [("table", [("Setting", "Value"), *rows])],
            [("table", list(zip(*rows, strict=True)))],
            [("p", line) for line in lines],
            [("code", (rng.choice(["", "java", "sql", "json"]), "\n".join(lines)))],
        ]
        blocks += [(4, heading), *rng.choice(shapes)]
    return blocks, values


def build_draft(content, name="a.md"):
    return documents.parse(import_file(content, name).document)


@pytest.mark.slow
@pytest.mark.parametrize("name", WRITERS)
def test_each_value_is_right_or_asked_about(name):
    for seed in range(8 if name == "a.docx" else 30):
        is_clear = seed % 2 == 0
        blocks, values = draw_document(random.Random(f"{name} {seed}"), is_clear=is_clear)
        imported = import_file(WRITERS[name](blocks), name)
        policy = documents.parse(imported.document).contracts[0].policy
        for (part, field), value in values.items():
            allowed = [value, None] if imported.left_out else [value]
            assert getattr(getattr(policy, part), field) in allowed, blocks
        if is_clear:
            assert (imported.left_out, imported.document.get("notes")) == ((), None), blocks


@pytest.mark.long("importing")
def test_a_word_that_is_added_anywhere_is_kept():
    lines = read_sample("filled.md").split("\n")
    rng = random.Random(1)
    for offset in range(12):
        changed, added = list(lines), []
        for number in range(offset % 6, len(lines), 6):
            if " " in lines[number]:
                added.append(f"zebra{number}x")
                words = lines[number].split(" ")
                words.insert(rng.randint(1, len(words)), rng.choice(["{}", "({})"]).format(added[-1]))
                changed[number] = " ".join(words)
        imported = import_file("\n".join(changed), "a.md")
        guesses = [note for note in imported.understood if note.kind == "guessed"]
        outcome = f"{json.dumps(imported.document)} {imported.title} {imported.left_out} {guesses}"
        assert [word for word in added if word not in outcome] == []


@pytest.mark.parametrize(
    "text",
    [
        "#### Retry Policy\n\nNone",
        "#### Retry Policy\n\n- Max attempts: 1",
        "#### Retries are forbidden",
        "#### Retry Policy\n\nMax retries (GET only): 5",
        "#### Retry Policy in staging\n\nMax retries: 5",
        "#### Retry Policy\n\n| Setting | Staging | Production |\n|--|--|--|\n| Max retries | 5 | 0 |",
        "#### Retry Policy\n\nTimeout per attempt: 30",
        "#### Timeouts\n\nIn staging we use these values.\n\nRead timeout: 9s",
        "#### Timeouts\n\n```java\n// old values\nRead timeout: 1s\n```",
        "#### Timeouts\n\n| Read timeout | 30s | 5s |\n|--|--|--|",
        "Eine Erstattung geht höchstens einmal hinaus.",
        "## Approval\n\n| Warning | Never resend a refund. |\n|--|--|",
    ],
)
def test_unread_text_stands_beside_the_blanks(text):
    record = build_draft(CONTRACT + text)
    assert documents.dump(record.contracts[0]) == {"name": "refunds", "protocol": "rest"}
    assert "note-beside-blank" in {finding.code for finding in check(record)}


def test_the_originals_history_contradicts_no_setting():
    history = "## Document History\n\n| Version | Changes |\n|--|--|\n| 0.4 | Longer timeouts |\n\n"
    text = CONTRACT.replace("## 3.", f"{history}## 3.", 1) + "#### Timeout Configuration\n\n**Read timeout:** 5s"
    record = DesignRecord.model_validate(import_file(text, "a.md").document)
    assert (record.contracts[0].policy.timeouts.read_ms, len(record.notes)) == (5_000, 1)
    assert "note-contradicts" not in {finding.code for finding in check(record)}


def test_the_originals_cover_is_a_labelled_note_in_the_api():
    imported = import_file(CONTRACT.replace("## 3.", "**Status:** Draft\n\n## 3.", 1), "a.md")
    assert (map_notes(imported), imported.left_out) == ({"Original document: Cover": "**Status:** Draft"}, ())


def test_a_table_may_have_two_labels_in_a_row():
    rows = "| Endpoint | POST /refunds | Max retries | 0 |\n|--|--|--|--|"
    [contract] = build_draft(CONTRACT + rows).contracts
    assert (contract.operations[0].path, contract.policy.retry.max_retries) == ("/refunds", 0)


def test_only_means_no_network_errors():
    retry = build_draft(f"{CONTRACT}#### Retry Policy\n\nMax retries: 3 (retry only on 503)").contracts[0].policy.retry
    assert (retry.retry_on_statuses, retry.retry_on_network_errors) == ((503,), False)


def test_minutes_or_months_is_a_question():
    [question] = import_file(f"{CONTRACT}#### Authentication\n\nKey rotation: Every 6m", "a.md").left_out
    assert "6 minutes or 6 months" in question.text


def test_a_note_keeps_the_whole_row_of_a_remark():
    rows = "| Read timeout | 9s | Time to receive first byte |\n| Total timeout | 20s | Less at month end |"
    text = f"{CONTRACT}#### Timeouts\n\n| Timeout Type | Value | Notes |\n|--|--|--|\n{rows}"
    [note] = import_file(text, "a.md", ticked_lines=range(100)).document["notes"]
    assert note["text"].split("\n")[2:] == ["| Total timeout | 20s | Less at month end |"]


def test_blanks_are_empty():
    text = (
        "### 3.2 Integration: {{NAME}}\n\nProtocol: gRPC\n\n### 4.2 Topics\n\n| Topic | Consumers | DLQ |\n|--|--|--|\n"
    )
    document = import_file(CONTRACT + text + "| a | shop, TBD | tbd |\n| {{TOPIC}} | TBD | |", "a.md").document
    assert document == {
        "contracts": [{"name": "refunds", "protocol": "rest"}],
        "topics": [{"name": "a", "consumer_groups": ["shop"]}],
    }


def test_an_export_without_its_mark_fills_the_same_fields_and_keeps_its_diagram():
    fields = get_fields(import_file(read_sample("filled.md"), "a.md"))
    del fields["contracts"][0]["operations"][0]["name"]
    imported = import_file(export("markdown", documents.parse(fields)).replace(EXPORT_MARK, ""), "a.md")
    assert get_fields(imported) == fields
    assert "flowchart LR" in map_notes(imported)["Integration Topology Diagram"]


def test_a_step_with_code_stays_in_its_list():
    imported = import_file("<h1>Page</h1><ol><li><p>First</p><pre>run</pre></li><li>Second</li></ol>", "a.html")
    assert map_notes(imported) == {"Page": "1. First\n\n   ```\n   run\n   ```\n2. Second"}


def test_the_accounting_believes_only_what_the_record_has():
    document = {"contracts": [{"policy": {"timeouts": {"read_ms": 30_000, "total_ms": 7}}}]}
    lines = ["Read timeout: 30s", "Connection timeout: 4s", "Total timeout: 45s", "No retries", "Cards only"]
    origins = [(1, "read_ms", 30_000), (2, "connect_ms", 4_000), (3, "total_ms", 7)]
    notes = [{"title": "Scope", "text": "Cards only"}]
    assert Ledger(document, "", origins, ()).find_missing_lines(lines, notes) == {2, 3, 4}


def test_the_accounting_finds_what_a_conversion_has_dropped():
    page = "<nav>Home</nav><p>Cards</p><p hidden>Secret</p><p>Never twice</p>"
    assert find_missing_texts(page, "Cards", ["Hidden text: “Secret”"]) == ["Never twice"]
    assert "Stray cell" in str(import_file("<table><td>Stray cell</td><tr><td>a</td></tr></table>", "a.html").document)


def test_code_with_a_fence_of_its_own_ends_where_it_ends():
    imported = import_file("<h1>Page</h1><pre>Write:\n```\nrun</pre><h2>Scope</h2><p>Cards</p>", "a.html")
    assert map_notes(imported) == {"Page": "````\nWrite:\n```\nrun\n````", "Scope": "Cards"}
