"""None, not known and the other party decides: signed and shown, but never a value."""

import dataclasses
import re

import pytest
from integration_registry import settings as sdk

from console.document.screen_view import ScreenView
from registry.delivery.document import compile_settings
from registry.design.record import addresses, documents
from registry.design.record.answers import Answer
from registry.design.rules import check
from registry.document.blocks import policies
from registry.document.blocks.listing import build_tree
from registry.document.inputs import answers
from registry.document.reading.assembling import draw_document
from registry.document.reading.rendering import render_block
from tests.console.browsing import sign_in
from tests.console.document.blocks import DESIGN, PlainForm, Window, load_revision, parse, read_text
from tests.record_fields import build_full_document, list_cases

TIMEOUTS = "contracts.0.policy.timeouts"
FULL = documents.parse(build_full_document() | {"answers": []})


def draw_block(record, address, names):
    view = ScreenView(record)
    view.names = names
    return parse(render_block(view, view.root.descend(address).find_block()))


@pytest.mark.long("document")
def test_an_empty_field_shows_its_answer_and_nothing_else(db):
    names, inventions = ScreenView(FULL).names, {}
    whole_page = "".join(chapter.html for chapter in draw_document(ScreenView(FULL))["chapters"])  # type: ignore[attr-defined]
    # Labels and the small words of sentences may appear. Names, choices and numbers may not.
    known_words = set(re.findall(r"\w+", parse(whole_page).get_text(" ").lower())) | {
        "unnamed",
        "no",
        "who",
        "what",
        "sdks",
    }
    for case in list_cases():
        if case.address.startswith("answers"):
            continue
        record = addresses.replace(FULL, case.address, addresses.parse_at(case.address, None))
        node = build_tree(record).descend(case.address)
        known_words.update(
            re.findall(r"\w+", " ".join(other.label for other in node.find_block().walk_block()).lower())
        )
        block = draw_block(record, case.address, names)
        for computed in block.select(".applied-waits, .fallbacks, .policy-picture, .diagram"):
            computed.decompose()
        value = block.find(class_="value", attrs={"data-address": case.address})
        if value and "not-stated" not in value["class"] and node.spec.name != "delays_ms":
            inventions[case.address] = {read_text(value)}
        elif words := {word.lower() for word in re.findall(r"\b[A-Z\d]\w*", block.get_text(" "))} - known_words:
            inventions[case.address] = words
        if answers.takes_answer(node):
            answered = addresses.replace(record, "answers", (Answer(about=node.pointer, kind="not_known"),))
            assert "not known" in read_text(draw_block(answered, case.address, names)), case.address
    assert not inventions, str(inventions)


def test_an_answer_is_served_and_checked_like_a_blank(draft, ann):
    window = Window(sign_in(ann))
    assert list(window.type(f"{TIMEOUTS}.read_ms", "The vendor decides")["saved"].values()) == [
        "the other party decides"
    ]
    record = load_revision().record
    blank = addresses.replace(draft.record, f"{TIMEOUTS}.read_ms", None)
    assert compile_settings(record, "production") == compile_settings(blank, "production")
    assert [(finding.key, finding.severity) for finding in check(record)] == [
        (finding.key, finding.severity) for finding in check(blank)
    ]
    assert "answers" in documents.hash_sections(record)
    block = parse(window.client.get(DESIGN).content).find(id=f"block-{TIMEOUTS}")
    assert "To read: the other party decides" in read_text(block)
    assert "Without a number here, each service decides." in read_text(block)
    assert not block.select(".is-blank")


@pytest.mark.long("document")
def test_an_answer_follows_a_rename_clashes_and_gives_way_to_a_value(draft, ann):
    window, other_window = Window(sign_in(ann)), Window(sign_in(ann))
    window.type(f"{TIMEOUTS}.read_ms", "none")
    window.type("contracts.0.name", "cards")
    assert load_revision().document["answers"] == [
        {"about": "contracts[cards].policy.timeouts.read_ms", "kind": "none"}
    ]
    assert other_window.type(f"{TIMEOUTS}.read_ms", "3 s")["unsaved"][0]["theirs"] == "none"
    window.type(f"{TIMEOUTS}.read_ms", "1 s")
    assert load_revision().record.answers == ()
    window.press("undo")
    assert load_revision().record.answers[0].kind == "none"


def test_an_error_code_may_be_called_unknown(draft, ann):
    Window(sign_in(ann)).type("contracts.0.errors.0.code", "UNKNOWN")
    assert load_revision().record.contracts[0].errors[0].code == "UNKNOWN"


@pytest.mark.long("document")
def test_a_plain_form_answers_a_block_and_adds_a_paragraph(draft, ann):
    pointer = "contracts[payments-api].errors"
    assert PlainForm(ann, pointer).save(act="not_known:contracts.~0.errors").status == 302
    assert PlainForm(ann, pointer).save(paragraph="We have *asked*.", act="done").status == 302
    block = parse(sign_in(ann).get(DESIGN).content).find(id="block-contracts.0.errors")
    assert read_text(block.select_one(".block-content")) == "Error handling Not known"
    assert block.find_next_sibling().em.text == "asked"
    assert load_revision().record.contracts[0].errors == ()


def test_the_named_fallbacks_are_those_of_the_sdk():
    assert policies.BREAKER.items() <= dataclasses.asdict(sdk.Breaker()).items()
    assert {"delays_ms": list(sdk.Retry().delays_ms), "jitter": sdk.Retry().jitter} == policies.RETRY


@pytest.mark.long("document")
def test_spellings_of_vendors_are_taken(draft, ann):
    window = Window(sign_in(ann))
    for address, typed, saved in [
        ("operations.0.responses.0.status", "202 Accepted", "202"),
        ("errors.0.status", "500 or other 5XX", "5xx"),
        ("errors.1.status", "500/502/503/504", "500/502"),
        ("policy.retry.retry_on_statuses", "429 and 5XX", "429, 500, 501, 502, 503, 504, 505, 506, 507, 508, 510, 511"),
        ("policy.rate_limit.daily_quota", "Postduif decides", "“Postduif decides”"),
        ("policy.rate_limit.burst_per_second", "dynamic", "“dynamic”"),
        ("authentication.rotation_period", "never", "“never”"),
        ("rto", "about 10 hours", "“about 10 hours”"),
        ("idempotency_header", "request_key in the body", "“request_key in the body”"),
    ]:
        assert list(window.type(f"contracts.0.{address}", typed)["saved"].values()) == [saved]
    assert load_revision().record.contracts[0].errors[2].status == "503/504"
