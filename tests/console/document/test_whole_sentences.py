"""Whatever is blank, a reader gets whole sentences, and an author gets a place with a name."""

import copy
import re
from typing import get_args

import pytest

from console.document.screen_view import ScreenView
from registry.design.record import addresses, documents
from registry.design.record.protocols import Protocol
from registry.document.reading.rendering import render_block
from tests.console.browsing import sign_in
from tests.console.document.blocks import parse, read_text
from tests.record_fields import build_full_document, list_cases

pytestmark = pytest.mark.django_db

DANGLING = re.compile(
    r"\b(after|and|at least|at most|by|calls|every|for|from|in|of|on|over|the|to|try|when|with)\s*[,.:]?$"
    r"(?<!calls\.)(?<!-After)"
    r"|\b(after|and|every|for|from|of|over|the|to|when|with)\s*[,.]|\s[,.]|[,:]$|^[,.]|^(calls|to|publishes)\b"
    r"|not stated|—",
    re.IGNORECASE,
)
VARIANTS = {
    "contracts.0.authentication.type": "oauth2_client_credentials",
    "contracts.0.policy.circuit_breaker.failure_percent": None,
    "contracts.0.policy.retry.base_delay_ms": None,
    "contracts.0.policy.retry.delays_ms": None,
    "events.0.topic": None,
}
"""Values that give their block other sentences."""
MODES = {"read": {}, "reviewed": {"is_for_review": True}, "printed": {"is_on_paper": True}}


def replace(record, address, content):
    return addresses.replace(record, address, addresses.parse_at(address, content))


def iter_blanked(protocol):
    """Yield records in which each field in turn is blank, and those in which it is all that its block states."""
    full = replace(documents.parse(build_full_document() | {"answers": []}), "contracts.0.protocol", protocol)
    for case in list_cases():
        if case.address.startswith("answers") or (protocol != "rest" and not case.address.startswith("contracts")):
            continue
        yield case.address, replace(full, case.address, None)
        alone = case.build_document(copy.copy(case.old), {"contracts": [{"protocol": protocol}]})
        yield case.address, documents.parse(alone)
        for address, content in VARIANTS.items():
            if address.rpartition(".")[0] == case.address.rpartition(".")[0]:
                yield case.address, replace(replace(full, address, content), case.address, None)


def draw(record, address, names, **mode):
    view = ScreenView(record)
    vars(view).update(mode, names=names)
    return parse(render_block(view, view.root.descend(address).find_block()))


def list_broken_sentences(block):
    """A cell, or the place beside a label, may hold a dash and nothing else."""
    for element in block.select("td, dd"):
        if read_text(element) == "—":
            element.clear()
    for element in block.select(".term"):
        if element.name == "span" and read_text(element) == read_text(element.parent):
            yield read_text(element)
    for element in block.select(".value:not(.not-stated)"):
        element.string = "X"
    for element in block.select("p, h3, h4, h5, dd, .inline-facts > span, .not-stated"):
        if DANGLING.search(read_text(element)):
            yield read_text(element)


@pytest.mark.long("sweeps")
@pytest.mark.slow
@pytest.mark.parametrize(
    ("protocol", "mode"), [*((name, "read") for name in get_args(Protocol)), ("rest", "reviewed"), ("rest", "printed")]
)
def test_no_sentence_has_a_hole(protocol, mode):
    names = ScreenView(documents.parse(build_full_document())).names
    broken: dict[object, object] = {}
    for address, record in iter_blanked(protocol):
        for sentence in list_broken_sentences(draw(record, address, names, **MODES[mode])):
            broken.setdefault(sentence, address)
    assert not broken, "\n".join(map(str, broken.items()))


@pytest.mark.parametrize(
    ("address", "sentence", "blank"),
    [
        ("retry.delays_ms", "Retry 2 times, on 503.", "delays"),
        ("timeouts.read_ms", "1 s to connect, 9 s in all, retries included.", "read timeout"),
        ("circuit_breaker.open_seconds", "Stop calling when 40 % of the calls in 30 s fail.", "pause"),
    ],
)
def test_a_reader_gets_no_clause_where_an_author_gets_a_blank(address, sentence, blank):
    policy = {
        "retry": {"max_retries": 2, "retry_on_statuses": [503]},
        "timeouts": {"connect_ms": 1_000, "total_ms": 9_000},
        "circuit_breaker": {"failure_percent": 40, "window_seconds": 30},
    }
    record = documents.parse({"contracts": [{"protocol": "rest", "policy": policy}]})
    address, names = f"contracts.0.policy.{address}", ScreenView(record).names
    assert sentence in read_text(draw(record, address, names))
    assert read_text(draw(record, address, names, is_draft=True).find(attrs={"data-address": address})) == blank


@pytest.mark.parametrize(
    ("policy", "sentence"),
    [
        ({}, "Not signed: each service decides."),
        ({"timeouts": {"total_ms": 9_000}}, "No connect or read timeout is signed: each service decides."),
        ({"environments": [{"timeouts": {"read_ms": 9_000}}]}, "Not signed, except below: each service decides."),
    ],
)
def test_unsigned_timeouts_take_one_line_that_leads_to_the_manual(policy, sentence, ann):
    record = documents.parse({"contracts": [{"protocol": "rest", "policy": policy}]})
    link = draw(record, "contracts.0.policy.timeouts", ScreenView(record).names).a
    assert read_text(link.parent) == f"{sentence} What applies then"
    section = parse(sign_in(ann).get(link["href"]).content).find(id=link["href"].partition("#")[2]).find_next("p")
    assert "client keeps its own timeouts" in read_text(section)


@pytest.mark.parametrize("max_retries", [None, 0, 2])
def test_a_timeout_stands_once_and_only_retries_get_bars(max_retries):
    policy = {
        "retry": {"max_retries": max_retries, "delays_ms": [100], "retry_on_network_errors": True},
        "timeouts": {"read_ms": 2_000, "total_ms": 9_000},
    }
    record = documents.parse({"contracts": [{"protocol": "rest", "policy": policy}]})
    names = ScreenView(record).names
    retries, timeouts = (draw(record, f"contracts.0.policy.{name}", names) for name in policy)
    assert f"{read_text(retries)} {read_text(timeouts)}".count("9 s") == 1
    # POST and PATCH are sent once.
    assert len(retries.select("svg")) == (1 if max_retries else 0)


@pytest.mark.parametrize(("statuses", "is_said"), [([], True), ([503], False)])
def test_paper_says_that_retries_have_no_kind_of_failure(db, statuses, is_said):
    contract = {
        "name": "api",
        "protocol": "rest",
        "policy": {"retry": {"max_retries": 2, "retry_on_statuses": statuses}},
    }
    record = documents.parse({"contracts": [contract]})
    printed = draw(record, "contracts.0.policy.retry", ScreenView(record).names, is_on_paper=True)
    printed.select_one(".policy-picture").decompose()
    assert ("No kind of failure is named" in printed.text) == is_said
