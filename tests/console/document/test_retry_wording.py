"""Retries as documentation states them: with ranges, and with parts left open."""

import pytest

from tests.console.document.blocks import DESIGN, Window, load_revision, parse, read_text, start

RETRY = "contracts.0.policy.retry"


@pytest.fixture
def window(catalog, ann):
    return Window(start(ann, "rest"))


@pytest.mark.long("document")
@pytest.mark.parametrize(("strategy", "fallback"), [("not known", "strategy fixed"), ("exponential", "multiplier 2")])
def test_delays_that_do_not_follow_from_the_values_are_not_stated(window, strategy, fallback):
    for name, text in {"max_retries": "3", "base_delay_ms": "1 s", "strategy": strategy}.items():
        window.type(f"{RETRY}.{name}", text)
    block = read_text(parse(window.client.get(DESIGN).content).find(id=f"block-{RETRY}"))
    assert "Retry 3 times, on" in block
    assert fallback in block


@pytest.mark.long("document")
def test_a_range_of_statuses_says_what_it_became(window):
    [remark] = window.type(f"{RETRY}.retry_on_statuses", "429, 5xx")["remarks"]
    assert "standard status codes: 429, 500, 501" in remark
    assert window.type(f"{RETRY}.retry_on_statuses", "429, 503")["remarks"] == []


@pytest.mark.parametrize("text", ["1-30 s", "30ms to 5s", "between 1 and 30 seconds", "1 s – 2 min"])
def test_a_range_of_delays_leads_to_the_strategy(window, text):
    [unsaved] = window.type(f"{RETRY}.delays_ms", text)["unsaved"]
    assert unsaved["message"].startswith("is a range. List one delay for each retry.")


def test_a_misspelled_unit_is_not_answered_with_bare_digits(window):
    [unsaved] = window.type(f"{RETRY}.attempt_timeout_ms", "10 secnds")["unsaved"]
    assert unsaved["message"] == "is not a time. Write a number with its unit, such as 10 s or 2 min."


@pytest.mark.long("document")
@pytest.mark.parametrize("order", [list, reversed])
def test_typed_delays_and_their_strategy_both_stay_in_any_order(window, order):
    for name, text in order([("max_retries", "4"), ("delays_ms", "1s, 5s, 25s"), ("strategy", "exponential")]):
        window.type(f"{RETRY}.{name}", text)
    retry = load_revision().record.contracts[0].policy.retry
    assert (retry.strategy, retry.waits_ms()) == ("exponential", (1_000, 5_000, 25_000, 125_000))
    window.type(f"{RETRY}.base_delay_ms", "2 s")
    assert load_revision().record.contracts[0].policy.retry.delays_ms == ()


@pytest.mark.long("document")
def test_a_strategy_that_contradicts_the_delays_is_handed_back(window):
    window.type(f"{RETRY}.delays_ms", "1 s, 3 s")
    [unsaved] = window.type(f"{RETRY}.strategy", "fixed")["unsaved"]
    assert unsaved["message"] == "doesn't fit the delays 1 s, 3 s. Change or delete the delays first."


@pytest.mark.long("document")
def test_listed_delays_are_named_in_plain_words(window):
    window.type(f"{RETRY}.max_retries", "2")
    window.type(f"{RETRY}.delays_ms", "1s, 7s")
    window.type(f"{RETRY}.strategy", "explicit")
    block = read_text(parse(window.client.get(DESIGN).content).find(id=f"block-{RETRY}"))
    assert "Listed delays" in block
