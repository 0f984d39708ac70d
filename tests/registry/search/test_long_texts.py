"""The search finds what readers see in long notes and wide layouts. The judge is a plain scan of the page."""

import random
import re
from collections.abc import Iterable
from html import unescape
from importlib import import_module
from itertools import product
from typing import Any

import pytest
from bs4 import BeautifulSoup
from django.core.management import call_command
from django.db import connection
from django.test import Client

from registry.authoring import integrations
from registry.models import Person, SearchEntry
from tests.console.browsing import sign_in, text

pytestmark = pytest.mark.slow

LONGEST_NOTE = 200_000
RARE_WORDS = ["".join(letters) for letters in product("zqx", "aeiou", "bdfg", ["ron", "lux"])][::3]
COMMON_WORDS = ["the", "refund", "of", "a", "claim", "is", "paid", "to", "its", "address"]
IDEOGRAPHS = "支付接口订单退款客户地址金额"
MARKUP = r"""
**S**ervice **L**evel, un*break*able, `order`s, CLM\_NET\_AMT, caf&eacute; and na&#239;ve, H<sub>2</sub>O,
a*b in `width*height*depth`, [linked words](https://example.com/target), D:\inbound\claims and <placeholder>.

| first|second |
|---|---|
| left|right |

<div>upper</div><div>lower</div>
"""


def write_note(filler: Iterable[str], separator: str, length: int) -> str:
    """Return common words in a random order, with rare ones spread from the beginning to the very end."""
    choices, generator, parts = list(filler), random.Random(1), []
    for rare_word in RARE_WORDS:
        stretch = separator.join(generator.choices(choices, k=length // len(RARE_WORDS)))
        room = length // len(RARE_WORDS) - len(rare_word) - 2
        parts += [stretch[: stretch.rindex(separator, 0, room)], rare_word]
    return " ".join(parts)


NOTES = {
    "just over a thousand words": {"title": "Background", "text": write_note(COMMON_WORDS, " ", 6_000)},
    "the longest": {"title": "Background", "text": write_note(COMMON_WORDS, " ", LONGEST_NOTE)},
    "about a block": {"about": "overview", "text": write_note(COMMON_WORDS, " ", 40_000)},
    "values without spaces": {"title": "Sample [2]", "text": write_note(COMMON_WORDS, ";", 60_000)},
    "identifiers": {"title": "#2", "text": write_note(["clmPaidAmt", "MBR_PAID_DT", "a.b.c.d.e"], ",", 60_000)},
    "ideographs": {"title": "背景", "text": write_note(IDEOGRAPHS, "", 30_000)},
    "markup": {"title": "Background", "text": write_note(COMMON_WORDS, " ", 9_000) + "\n" + MARKUP},
}


def create_record(by: Person, **document: Any) -> Client:
    integrations.create(
        name="Wiki page", slug="wiki-page", document={"overview": {"purpose": "None."}, **document}, by=by
    )
    return sign_in(by)


def read_note(browser: Client) -> str:
    page = BeautifulSoup(browser.get("/integrations/wiki-page/design/").content, "lxml")
    note = str(page.select_one(".free-text"))
    note = re.sub(r"</?(strong|em|code|a|sub)\b[^>]*>", "", note)
    return " ".join(unescape(re.sub("<[^>]+>", " ", note)).split())


def search(browser: Client, query: str) -> list[dict[str, Any]]:
    """Return the hits for these very words, and none for a correction of them."""
    response = browser.get("/api/v1/search", {"q": query})
    assert response.status_code == 200
    answer = response.json()
    assert not answer["took_too_long"]
    if answer["instead"]:
        return []
    return [hit for group in answer["groups"] for hit in group["items"] if hit["slug"] == "wiki-page"]


def is_shown_once(browser: Client, query: str, list_name: str) -> bool:
    hits = [hit for hit in search(browser, query) if hit["pointer"].startswith(list_name)]
    if len(hits) != 1 or not hits[0]["pointer"].endswith("]"):
        return False
    return query.strip('"').lower() in f"{hits[0]['title']} {hits[0]['fragment']}".lower()


@pytest.mark.long("authoring")
@pytest.mark.parametrize("note", NOTES.values(), ids=NOTES)
def test_every_word_of_a_note_is_found_once_and_shown(ann: Person, note: dict[str, str]) -> None:
    browser = create_record(ann, notes=[note])
    note_words = set(re.findall(rf"[{IDEOGRAPHS}]{{2}}|\w+", read_note(browser)))
    assert note_words > set(RARE_WORDS)
    assert [word for word in sorted(note_words) if not is_shown_once(browser, word, "notes")] == []


@pytest.mark.long("authoring")
def test_a_phrase_is_found_exactly_if_the_note_has_it(ann: Person) -> None:
    browser = create_record(ann, notes=[NOTES["the longest"]])
    note_text = f" {read_note(browser)} "
    phrases = [f"{common} {rare}" for common, rare in product(COMMON_WORDS, RARE_WORDS[::13])]
    expected = [phrase for phrase in phrases if f" {phrase} " in note_text]
    assert len(expected) == 4
    assert [phrase for phrase in phrases if search(browser, f'"{phrase}"')] == expected
    assert [phrase for phrase in phrases if not search(browser, f'background -"{phrase}"')] == expected


@pytest.mark.long("authoring")
def test_a_long_note_is_one_text_for_several_words(ann: Person) -> None:
    browser = create_record(ann, notes=[NOTES["the longest"]])
    first, last = RARE_WORDS[0], RARE_WORDS[-1]
    assert len(search(browser, f"{first} {last}")) == len(search(browser, f"wiki-page {last}")) == 1
    assert search(browser, f"{first} -{last}") == search(browser, f"{last} -{first}") == []
    assert "Background Wiki page Text: …" in text(browser.get("/search/", {"q": last}))


def test_a_key_at_the_end_of_a_long_note_stays_masked(ann: Person) -> None:
    keys = r"ghp_Abcdefghijklmnopqrstuvw and sk\_live\_Zyxwvutsrqponm"
    browser = create_record(ann, notes=[{"title": "Keys", "text": f"{NOTES['about a block']['text']} {keys} finish"}])
    assert search(browser, "Abcdefghijklmnopqrstuvw") == search(browser, "Zyxwvutsrqponm") == []
    assert search(browser, "finish")[0]["fragment"].endswith("[secret removed] and [secret removed] finish")


LAYOUTS = {
    "one prefix": ("CLM_{}_AMT", 83),
    "the widest": ("CLM-{}-AMT", 1_000),
    "long names": ("claimLineAdjustmentReasonBeforeCoordination{}Amount", 300),
    "words": ("Claim {} amount", 300),
}


@pytest.mark.long("authoring")
@pytest.mark.parametrize(("pattern", "width"), LAYOUTS.values(), ids=LAYOUTS)
def test_each_field_of_a_layout_is_found_and_no_other(ann: Person, pattern: str, width: int) -> None:
    stems = ["".join(letters) for letters in product("BCDFGHKLMN", "aeiou", "bcdfghklmn", "sty")]
    names = [pattern.format(stem) for stem in stems[:width]]
    columns = [{"name": name, "type": "decimal(12,2)", "description": "What the claim pays."} for name in names]
    # This name has the words of a field that isn't there.
    columns[1]["name"] = f"Member {stems[1]} date"
    browser = create_record(ann, contracts=[{"name": "claims", "protocol": "file", "definition": {"columns": columns}}])
    page_text = text(browser.get("/integrations/wiki-page/design/"))
    sample = [*names[:3], *names[3 :: width // 30], names[-1]]
    expected = [name for name in sample if name in page_text]
    assert len(expected) == len(sample) - 1
    assert [name for name in sample if search(browser, f'"{name}"')] == expected
    assert [name for name in expected if not is_shown_once(browser, f'"{name}"', "contracts")] == []
    assert len(search(browser, names[-1])) == len(search(browser, names[-1][:-1])) == 1
    assert len(search(browser, f"{names[0]} {names[-1]}")) == 1
    assert search(browser, f'claims -"{names[-1]}" in:contracts') == []


@pytest.mark.long("authoring")
def test_a_layout_with_more_words_than_postgresql_takes_is_saved(ann: Person) -> None:
    generator = random.Random(1)
    columns = []
    for number in range(1_000):
        letters = generator.choices("abcdefghijklmnopqrstuvwxyz", k=540)
        chunks = ["".join(letters[start : start + 9]) for start in range(0, 540, 9)]
        identifiers = [f"{first}_{second}" for first, second in zip(chunks[::2], chunks[1::2], strict=True)]
        columns.append(
            {"name": f"F{number}", "type": " ".join(identifiers[:15]), "description": " ".join(identifiers[15:])}
        )
    browser = create_record(ann, contracts=[{"name": "claims", "protocol": "file", "definition": {"columns": columns}}])
    assert len(search(browser, "wiki F500")) == 1


def test_an_upgrade_renews_only_what_an_earlier_release_has_cut(ann: Person, as_owner: None) -> None:
    contracts = [{"name": name, "protocol": "file", "definition": {"columns": [{"name": "Last"}]}} for name in "abc"]
    create_record(ann, notes=[{"title": "Background", "text": "Short"}], contracts=contracts)
    entries = SearchEntry.objects.filter(integration__slug="wiki-page").order_by("pointer")
    right_entries = list(entries.values_list("pointer", "vector", "digest"))
    entries.filter(title="Background").update(pointer="notes[Background]#2")
    entries.filter(title="a").update(vector=f"'clm':{','.join(map(str, range(1, 21)))}")
    entries.filter(title="b").update(vector="'last':3995")

    with connection.cursor() as cursor:
        cursor.execute(import_module("registry.migrations.0160_search_word_order").MARK_CUT_ENTRIES)
    assert [entry.title for entry in entries.filter(digest="")] == ["a", "b", "Background"]
    call_command("migrate", verbosity=0)

    assert list(entries.values_list("pointer", "vector", "digest")) == right_entries
