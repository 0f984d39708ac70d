"""The page and the dialogs say how a search was understood."""

import json
import re

import pytest
from django.urls import reverse

from tests.console.browsing import text
from tests.console.dead_letters.queues import queue as queue
from tests.console.dead_letters.queues import read_count


def fail(queue, *orders):
    return queue.fail(*({"body": json.dumps(order)} for order in orders))


def read_ageless(page):
    """Ages grow between two requests."""
    page.content = re.sub(rb"<time\b.*?</time>", b"", page.content)
    return text(page)


@pytest.mark.parametrize("page_name", ["source", "redrive-new", "letters-all"])
def test_each_page_says_what_was_understood_and_what_excluded_nothing(queue, page_name):
    queue.allow()
    fail(queue, {"tenant": "iberia", "v": 3}, {"tenant": "baltic", "v": 2}, {"tenant": "nordic", "v": 3})
    page = text(queue.browser.get(reverse(page_name, args=[queue.key]), {"search": "tenant!=nord*,baltic, v=3"}))
    assert "tenant does not begin with “nord” and tenant is not “baltic” and v is “3”" in page
    assert "tenant!=baltic excluded nothing" in page and page.count("excluded nothing") == 1


@pytest.mark.long("dead_letters")
def test_an_exclusion_is_judged_among_the_listed_messages(queue):
    nordic = fail(queue, {"tenant": "baltic"}, {"tenant": "nordic"})
    assert "excluded nothing" not in text(queue.open(search="-nordic", state="all"))
    assert "excluded nothing" in text(queue.open(search="-nordic", state="set_aside"))
    assert text(queue.open(search="tenant!=nordic OR tenant!=baltic")).count("excluded nothing") == 2
    assert "“not” is read as a word" in text(queue.open(search="not nordic"))
    queue.discard(letters=nordic.pk)
    assert "excluded nothing" in text(queue.open(search="-nordic", state="all"))


@pytest.mark.parametrize("search", ["city={}", "city!={}", "-city:{}", "city!={}*", "-{}", "note!={}", "{}=*"])
def test_a_right_guess_at_a_masked_value_looks_like_a_wrong_one(queue, search):
    queue.configure(masked=["customer"])
    fail(queue, *[{"customer": {"city": "Malmo", "Malmo": 1}, "note": "Malmo", "shop": {"city": "Delft"}}] * 2)
    right, wrong = (
        read_ageless(queue.open(search=search.format(city))).replace(city, "") for city in ("Malmo", "Paris")
    )
    assert right == wrong


@pytest.mark.long("dead_letters")
def test_a_search_that_misses_says_why(queue):
    queue.fail({"body": '{"tenant": "nordic"}', "error": "TimeoutError: no answer from db:5432"}, {"body": "{}"})
    advice = {
        "error.type:NotFound": "No searched message shows a field named error.type",
        "tenant=nordic OR tenat=baltic": "No searched message shows a field named tenat",
        "error:TimeoutError": "The whole value has to match. To match its beginning, add a star: error=TimeoutError*",
        "-error:TimeoutError": "add a star: error!=TimeoutError*",
        "answer tenant: nordic": "leave out the space after the colon",
    }
    for search, sentence in advice.items():
        assert sentence in text(queue.open(search=search)), search
    for search in ("error=TimeoutError*", "error!=TimeoutError*", "db:5432", "tenant: nordic"):
        page = queue.open(search=search)
        assert read_count(page) == 1 and "No searched" not in text(page) and "a star" not in text(page), search
    assert "No searched" not in text(queue.open(search="elsewhere tenant=nordic"))


@pytest.mark.long("dead_letters")
def test_the_visible_part_of_an_error_decides(queue):
    queue.configure(masked=["city"])
    queue.fail({"body": '{"city": "Malmo"}', "error": "ValidationError: bad address Malmo"})
    for search in ("error:ValidationError*", "-error:Timeout*"):
        assert read_count(queue.open(search=search)) == 1
    right, wrong = (
        read_ageless(queue.open(search=f"error:Val*{city}")).replace(city, "") for city in ("Malmo", "Paris")
    )
    assert right == wrong and "1 more might match" in right


@pytest.mark.parametrize(
    ("masked", "entry", "search"),
    [
        (["email"], {"body": '{"email": "pat@example.com"}'}, "-pat@example.com"),
        (["email"], {"body": '{"email": "pat@example.com"}'}, 'NOT "pat@example.com"'),
        (["email"], {"body": '{"email": "pat@example.com"}'}, "NOT (pat OR sam)"),
        (["email"], {"body": '{"email": "db:5432"}'}, "-db:5432"),
        (["x-user"], {"body": "{}", "x-user": "pat"}, "-pat"),
        (["error"], {"body": "{}", "error": "Refused, status=503"}, "status!=503"),
        (
            ["email"],
            {"body": '{"email": "example.com"}', "error": "Refused, to=pat@example.com"},
            "to!=pat@example.com",
        ),
        ([], {"body": '{"card": "4111111111111111"}'}, '-"4111111111111111"'),
        ([], {"body": '{"password": "hunter2x"}'}, "-hunter2x"),
    ],
)
def test_no_action_takes_a_message_in_which_a_mask_hides_the_excluded_word(queue, masked, entry, search):
    queue.configure(masked=masked)
    queue.allow()
    meant = queue.fail(entry)
    queue.fail({"body": '{"order": 1}'})
    assert len(queue.send(queue.open_dialog(search=search))) == 1
    other = queue.fail({"body": '{"order": 2}'})
    queue.discard(search=search)
    states = dict(queue.source.letters.values_list("pk", "state"))
    assert (states[meant.pk], states[other.pk]) == ("open", "discarded")


def test_a_doubtful_match_is_listed_and_exported_and_a_field_excludes_for_certain(queue):
    queue.configure(masked=["email"])
    letter = fail(queue, {"email": "pat@example.com", "tenant": "baltic"})
    page = queue.open(search="-nordic")
    assert "An action on all matches leaves it out" in text(page) and "Check the spelling" not in text(page)
    assert "excluded nothing" not in text(page) and "No visible value has what -nordic excludes" in text(page)
    export = queue.browser.get(reverse("letters-export", args=[queue.key, "json"]), {"search": "-nordic"})
    assert letter.wire_id in export.getvalue().decode()
    queue.discard(search="tenant!=nordic")
    assert queue.source.letters.get().state == "discarded"
