"""The policies that protect the writes that an import left out are one line in the document, and stay as stored."""

import io
import subprocess

import docx
import pytest

from registry.authoring import revisions
from registry.review import submitting
from tests.console.browsing import sign_in
from tests.console.document.blocks import DESIGN, SLUG, load_revision, parse, read_text, store
from tests.programs import find_program

pytestmark = pytest.mark.long("document")
LINE = "nlisted writes on 30 paths are never retried."
NEVER = {"idempotent": False, "retry": {"max_retries": 0}}
GUARDS = [NEVER | {"operation": f"guard-{number}", "path": f"/left-out/{number}"} for number in range(30)]
OTHERS = [
    NEVER | {"operation": "unlisted-slow", "path": "/slow", "timeouts": {"read_ms": 900}},
    NEVER | {"operation": "unlisted-safe", "path": "/safe", "idempotent": True},
]


def add_policies(person, policies):
    document = load_revision().document
    document["contracts"][0]["policy"]["operations"] = policies
    store(document, person)


def open_document(person, url):
    return parse(sign_in(person).get(url, follow=True).content).find(id="document")


def submit(person):
    draft = load_revision()
    submitting.submit(draft, by=person, if_match=draft.etag, change_note="More", justification="Agreed")


def assert_one_line(document):
    [summary] = [summary for summary in document.select("details:not([open]) > summary") if LINE in summary.text]
    assert all(guard["path"] in read_text(summary.parent) for guard in GUARDS)
    summary.parent.extract()
    assert "guard-" not in read_text(document)


def test_the_draft_and_the_review_fold_only_plain_guards(draft, ann, cora):
    add_policies(ann, [*GUARDS, *OTHERS])
    document = open_document(ann, DESIGN)
    assert_one_line(document)
    assert "For unlisted-slow" in read_text(document) and "For unlisted-safe" in read_text(document)
    add_policies(ann, GUARDS)
    submit(ann)
    assert_one_line(open_document(cora, f"/integrations/{SLUG}/review/"))
    assert load_revision().document["contracts"][0]["policy"]["operations"] == GUARDS


def test_a_guard_that_is_edited_is_not_folded(draft, ann):
    add_policies(ann, GUARDS)
    document = open_document(ann, f"{DESIGN}?edit=contracts[payments-api].policy.operations[guard-3]")
    assert not document.select_one(".doc-block.is-open").find_parent("details")


def test_a_later_review_marks_added_guards_and_shows_a_removed_one(approved, ann, cora, sign):
    revisions.start_draft(approved, by=ann)
    add_policies(ann, GUARDS)
    submit(ann)
    document = open_document(cora, f"/integrations/{SLUG}/review/")
    assert f"Added: u{LINE}" in read_text(document.select_one("details[data-change]"))
    assert_one_line(document)
    sign(load_revision().reviews.get())
    revisions.start_draft(load_revision().integration, by=ann)
    add_policies(ann, GUARDS[1:])
    submit(ann)
    shown = read_text(open_document(cora, f"/integrations/{SLUG}/review/"))
    assert "guard-0" in shown and "guard-1" not in shown


@pytest.mark.programs
@pytest.mark.parametrize("name", ["pdf", "docx"])
def test_paper_has_the_line_alone(draft, ann, name):
    add_policies(ann, GUARDS)
    content = sign_in(ann).get(f"/integrations/{SLUG}/exports/{name}/").content
    if name == "pdf":
        printed = subprocess.check_output([find_program("pdftotext"), "-raw", "-", "-"], input=content).decode()
    else:
        printed = "".join(docx.Document(io.BytesIO(content)).element.body.xpath(".//w:t/text()"))
    assert printed.count(LINE) == 1
    assert "guard-" not in printed
