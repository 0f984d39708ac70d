"""Formatting of values, and escaping of user input."""

from datetime import timedelta

import pytest
from django.utils import timezone
from django.utils.html import strip_tags

from console.releases import settings_table
from console.templatetags import formatting
from registry.design.definitions import properties
from registry.design.record import documents
from registry.document.comparing.marking import mark_change
from registry.document.document_view import DocumentView
from registry.document.templatetags import basics
from registry.document.templatetags.definitions import schema_rows
from registry.document.text import highlight
from registry.document.text.highlight import highlight_code, keep_indents
from tests import states


@pytest.mark.parametrize(
    ("age", "label"),
    [
        (timedelta(seconds=3), "just now"),
        (timedelta(seconds=50), "just now"),
        (timedelta(minutes=1, seconds=5), "1 minute ago"),
        (timedelta(hours=5), "5 hours ago"),
        (timedelta(days=9), "9 days ago"),
        (timedelta(days=-2), "in 2 days"),
    ],
)
def test_times_are_relative_with_the_exact_time_on_hover(age: timedelta, label: str, monkeypatch) -> None:
    now = timezone.now()
    monkeypatch.setattr(timezone, "now", lambda: now)
    html = formatting.ago(now - age)
    assert f">{label}</time>" in html
    assert 'datetime="' in html
    assert 'title="' in html


@pytest.mark.parametrize(
    ("seconds", "words"),
    [
        (0, "under a minute"),
        (59, "under a minute"),
        (60, "1 minute"),
        (59 * 60, "59 minutes"),
        (3_590, "1 hour"),
        (86_000, "1 day"),
        (2.7 * 86_400, "3 days"),
    ],
)
def test_an_age_has_the_same_words_with_and_without_ago(seconds, words, monkeypatch):
    now = timezone.now()
    monkeypatch.setattr(timezone, "now", lambda: now)
    since = now - timedelta(seconds=seconds)
    assert strip_tags(formatting.age(since)) == words
    assert strip_tags(formatting.ago(since)) == (f"{words} ago" if seconds >= 60 else "just now")


def test_durations_are_words_with_the_original_on_hover() -> None:
    assert formatting.duration("PT90M") == '<abbr title="PT90M">1 h 30 min</abbr>'


@pytest.mark.parametrize(
    ("value", "unit", "text"),
    [
        (2000, "ms", "2\xa0s"),
        (0, "", "0"),
        (False, "", "No"),
        ((500, 429), "", "500, 429"),
        ("99.95", "%", "99.95\xa0%"),
    ],
)
def test_values_have_their_units(value: object, unit: str, text: str) -> None:
    assert basics.or_not_stated(value, unit) == text


@pytest.mark.parametrize("value", [None, "", ()])
def test_empty_values_show_not_stated(value: object) -> None:
    assert "Not stated" in basics.or_not_stated(value)


HOSTILE = '<img src=x onerror="alert(1)">'


@pytest.mark.parametrize("language", ["json", "proto"])
@pytest.mark.parametrize("text", [HOSTILE, f'{{"{HOSTILE}": 1}}', f'"{HOSTILE}', f"// {HOSTILE}", "[" * 50_000])
def test_coloured_source_is_escaped(text: str, language: str) -> None:
    assert "<img" not in highlight.highlight_code(text, language)


def test_json_is_laid_out_and_coloured() -> None:
    assert highlight.highlight_code('{"a":[1,true,"b"]}', "json") == (
        '{\n  <span class="k">"a"</span>: [\n    <span class="n">1</span>,\n'
        '    <span class="w">true</span>,\n'
        '    <span class="s">"b"</span>\n  ]\n}'
    )


def render_change(address: str, before: object, after: object) -> str:
    section, field = address.split(".")
    view = DocumentView(documents.parse({section: {field: after}}), documents.parse({section: {field: before}}))
    return mark_change(view.root.descend(address), view)


@pytest.mark.parametrize(
    ("before", "after"),
    [(None, HOSTILE), (HOSTILE, None), (HOSTILE, "a b c d e f"), (f"a b c d {HOSTILE} e", f"a b c d {HOSTILE} f")],
)
def test_marked_changes_are_escaped(before: object, after: object) -> None:
    assert "<img" not in render_change("overview.purpose", before, after)


def test_prose_is_marked_word_by_word() -> None:
    html = render_change("overview.purpose", "Take the money once, always.", "Take the money twice, always.")
    assert html == "Take the money <del>once</del><ins>twice</ins>, always."


def test_numbers_are_marked_with_units() -> None:
    assert render_change("sla.latency_p99_ms", 2000, 3000) == "<del>2\xa0s</del> <ins>3\xa0s</ins>"


def test_settings_are_read_in_the_order_of_the_document() -> None:
    body = {"contracts": {"api": {"timeouts": {"total_ms": 7500, "connect_ms": 500}, "protocol": "rest"}}}
    [block] = settings_table.build_blocks(body, body)
    assert block.details == [settings_table.Group("Contract", (settings_table.Value("Protocol", "protocol", "REST"),))]
    values = [(value.label, value.text) for value in block.groups[0].values]
    assert values == [("Connect timeout", "500 ms"), ("Total timeout", "7.5 s")]


def test_the_rows_of_a_schema_are_escaped():
    row = properties.Row("<img>", "<img>", range="<img>", doc="<img>")
    assert schema_rows(properties.Table((row,))).count("&lt;img&gt;") == 4


@pytest.mark.long("authoring")
@pytest.mark.parametrize(("total", "is_coloured"), [(20, True), (21, False)])
def test_a_large_record_shows_its_folded_schemas_without_colours(client, ann, total, is_coloured):
    contracts = [{"name": f"api-{n}", "operations": [{"request_schema": '{"title":"<img>"}'}]} for n in range(total)]
    integration = states.create_integration({"contracts": contracts}, by=ann)
    client.force_login(ann)
    page = client.get(f"/integrations/{integration.slug}/design/?show=all").text
    folded = page.partition("<summary>JSON Schema</summary>")[2].partition("</details>")[0]
    assert '{\n  "title": "&lt;img&gt;"\n}' in strip_tags(folded)
    assert ("<span" in folded) == is_coloured


def test_a_long_line_of_an_example_gets_a_box_and_keeps_its_text() -> None:
    html = highlight_code('{"data": {"id": "<b>56e27d59-56cf-4c55", "count": 1}}', "json")
    assert keep_indents(html).count('\n    <span data-indent="4">') == 1
    assert strip_tags(keep_indents(html)) == strip_tags(html)


def test_a_served_error_without_an_action_says_so():
    body = {"contracts": {"api": {"protocol": "rest", "errors": [{"status": "404"}]}}}
    [block] = settings_table.build_blocks(body, body)
    assert block.groups[-1] == settings_table.Group(
        "Errors", (settings_table.Value("404", "action", "no action is stated"),)
    )
