"""Nothing stops at a limit silently. One judge reads the source; the other lowers each limit and compares the pages."""

import ast
import re
import sys
from collections import Counter, defaultdict
from urllib.parse import urljoin

import pytest
from django.test import Client
from django.utils import timezone

from registry.support import shortening
from server.places import PROJECT
from tests.access import company
from tests.awkward.visitor import is_page, parse_page, undone
from tests.source_modules import WRITING_FEATURES, iter_modules, list_templates

LIMIT = re.compile(r"MAX_(?!\w*(LENGTH|SIZE|WORDS|SUGGESTIONS)$)\w+")
"""The names of limits on lists. The excluded endings limit a text, or the suggestions of a free-text field."""
EXCEPTIONS = {
    "registry/document/comparing/change_effects.py MAX_UNDONE": "an effect that isn't traced gets a row of its own",
    "console/importing/answer_forms.py MAX_TICKS": "more than a record takes, so such an import is refused",
    "console/importing/sheets.py MAX_SAMPLES": "examples of how a column was read",
    "console/importing/sheets.py MAX_UNREAD_CELLS": "the template counts all, and says so",
    "console/catalog/unmatched_calls.py MAX_COMPARED": "the names that a typo is compared with",
    "console/dead_letters/queue_page.py MAX_COMPARED": "a sample that decides which values are called typical",
    "console/dead_letters/queue_rows.py MAX_DETAILS": "the summary in a row, which leads to the whole message",
    "console/dead_letters/sources.py MAX_PATHS": "examples of a full path",
    "console/inbox/inbox.py MAX_NOTICES": "the news always end with a link to all",
    "console/inbox/news.py MAX_ROWS": "the same",
    "console/inbox/news.py MAX_RECENT": "the same, and of approvals it only promises recent ones",
    "console/catalog/map_page.py MAX_CHOICES": "suggestions of a field that takes any name",
    "console/monitoring/problems/side_lists.py MAX_TEAMS": "the same",
    "console/monitoring/problems/outage_cards.py MAX_CALLERS": "only buttons; each caller is listed, with a link",
    "registry/exporting/maps/picture.py MAX_NAME_LINES": "the last line takes the rest of the name",
    "registry/dead_letters/bulk_actions.py MAX_AT_ONCE": "the size of a batch, which can't be 0",
    "registry/dead_letters/redrives/destination_plans.py MAX_LETTERS": "a larger redrive is refused",
    "registry/dead_letters/redrives/proposals.py MAX_LETTERS": "the plan refuses a larger redrive",
}
"""Limits that leave nothing out of a list, or whose rest is told elsewhere."""
SAYS_SO = re.compile(r"\b(more|only|first|others?|older|next|all|about|false)\b|\d\+", re.IGNORECASE)


def find_silent_cuts(tree):
    """Return the limits at which a module cuts a list without ever looking at the rest."""
    cuts, checked = set(), set()
    for node in ast.walk(tree):
        match node:
            case ast.Subscript(_, ast.Slice(None, ast.Name(name) | ast.Attribute(attr=name))) if LIMIT.match(name):
                cuts.add(name)
            case ast.keyword("limit", ast.Name(name)) if LIMIT.match(name):
                cuts.add(name)
            case ast.Subscript(
                ast.Call(ast.Attribute(attr="order_by" | "filter" | "all" | "distinct")),
                ast.Slice(None, ast.Constant(number)),
            ):
                cuts.add(str(number))
            case (
                ast.For(iter=ast.Subscript(_, ast.Slice(None, ast.Constant(number))))
                | ast.comprehension(iter=ast.Subscript(_, ast.Slice(None, ast.Constant(number))))
            ):
                cuts.add(str(number))
            case (
                ast.Compare(comparators=[limit])
                | ast.BinOp(limit, ast.Add())
                | ast.BinOp(_, ast.Sub(), limit)
                | ast.Slice(ast.expr() as limit)
            ):
                checked.add(ast.unparse(limit).rpartition(".")[2])
    return cuts - checked - {"1", "2"}


@pytest.mark.parametrize(
    "source", ["rows[:MAX_ROWS]", "load(limit=MAX_ROWS)", "rows.order_by('at')[:5]", "[row for row in rows[:100]]"]
)
def test_a_silent_cut_is_recognized(source):
    assert find_silent_cuts(ast.parse(source))


@pytest.mark.long("authoring")
def test_code_that_cuts_a_list_looks_at_the_rest():
    modules = iter_modules(
        "console",
        "api",
        "registry/document",
        "registry/inbox",
        "registry/exporting",
        "registry/notifications",
    )
    silent = {f"{path} {limit}" for path, tree in modules for limit in find_silent_cuts(tree)}

    assert sorted(silent - EXCEPTIONS.keys()) == [], "Use `shorten`."


def test_each_exception_names_a_limit_of_its_file():
    for exception in EXCEPTIONS:
        path, limit = exception.split()
        assert re.search(rf"\b{limit}\b", (PROJECT / path).read_text()), exception


def test_a_template_that_cuts_a_list_looks_at_the_rest():
    silent = []
    for path in list_templates():
        source = path.read_text()
        for rows, limit in re.findall(r'([\w.]+)\|slice:"\d*:(\d+)"(?: %}|\|join)', source):
            if f"{rows}|length > {limit}" not in source and f'{rows}|slice:"{limit}:"' not in source:
                silent.append(f"{path.name} {rows}")

    assert silent == [], "Use `{% shorten %}`."


def list_limits(tree):
    """Return the names that bound a slice, a count or a query."""
    bounds = []
    for node in ast.walk(tree):
        match node:
            case ast.Slice(upper=ast.expr() as bound) | ast.keyword("limit" | "up_to", bound):
                bounds.append(bound)
            case ast.Call(ast.Name("shorten" | "widen" | "islice"), arguments):
                bounds += arguments
    return {name for bound in bounds for name in re.findall(r"\w+", ast.unparse(bound)) if LIMIT.match(name)}


def find_urls_by_limit(client, urls):
    """Open the pages, and note the limits that the functions behind each of them name."""
    folders = (
        "registry/document",
        "console",
        "api",
        "registry/inbox",
        "registry/models",
        *WRITING_FEATURES,
        "registry/search",
        "registry/exporting",
    )
    limits_by_file = {str(PROJECT / path): list_limits(tree) for path, tree in iter_modules(*folders)}
    urls_by_limit: dict[tuple[str, str], list[str]] = defaultdict(list)
    other_tracer = sys.gettrace()
    names_by_function = {}

    def note_call(frame, *_):
        if limits_by_file.get(frame.f_code.co_filename):
            names_by_function[frame.f_code] = frame.f_globals

    for url in urls:
        names_by_function.clear()
        sys.settrace(note_call)
        try:
            status = fetch(client, url).status_code
        finally:
            sys.settrace(other_tracer)
        for code, names in names_by_function.items():
            for limit in limits_by_file[code.co_filename].intersection(code.co_names, names):
                if status == 200 and url not in urls_by_limit[names["__name__"], limit]:
                    urls_by_limit[names["__name__"], limit].append(url)
    return urls_by_limit


def fetch(client, url):
    with undone():
        response = client.get(url)
        response.body = response.getvalue()
    return response


def count_texts(response):
    if not is_page(response):
        return Counter(response.body.decode(errors="replace").replace(",", "\n").splitlines())
    texts = parse_page(response).xpath("//text()[not(ancestor::datalist or ancestor::time or ancestor::script)]")
    return Counter(re.sub(r"\d\d:\d\d:\d\d", "", " ".join(text.split())) for text in texts if text.strip())


def count_text_fields(response):
    return len(parse_page(response).xpath("//input[not(@type) or @type = 'text' or @type = 'search']"))


def judge(client, url, whole_response):
    """Compare an answer under a lowered limit with the whole one."""
    response = fetch(client, url)
    texts, whole = count_texts(response), count_texts(whole_response)
    if not whole - texts:
        return "unchanged"
    links = []
    if is_page(response):
        if count_text_fields(response) > count_text_fields(whole_response):
            return "a menu became a text field"
        links = parse_page(response).xpath("//a[. = 'Show more']/@href")
    elif "Registry-Incomplete" in response:
        links = ["?more=200"]
    if links:
        return "leads nowhere" if whole - count_texts(fetch(client, urljoin(url, links[0]))) else "leads on"
    return "says so" if any(map(SAYS_SO.search, texts - whole)) else "silent"


@pytest.mark.long("sweeps")
def test_each_lowered_limit_is_told(db, monkeypatch):
    person, _, side = company.set_up("operator")
    client = Client()
    client.force_login(person)
    now = timezone.now()
    monkeypatch.setattr(timezone, "now", lambda: now)
    urls = [
        side.url(route)
        for route in company.iter_routes()
        if not route.startswith(("/sign-", "/sdk/", "/api/schema", "/notices/count/"))
    ]
    urls.append(side.url("/integrations/<slug>/") + "?show=checks")
    verdicts = defaultdict(list)
    for (module, limit), reaching_urls in find_urls_by_limit(client, urls).items():
        name = f"{module.replace('.', '/')}.py {limit}"
        for url in reaching_urls[:3] if name not in EXCEPTIONS else ():
            whole = fetch(client, url)
            for lowered in (1, 0):
                with monkeypatch.context() as patch:
                    patch.setattr(sys.modules[module], limit, lowered)
                    verdict = judge(client, url, whole)
                if verdict != "unchanged":
                    break
            verdicts[verdict].append(f"{name} on {url}")

    faults = [*verdicts["silent"], *verdicts["leads nowhere"]]
    assert not faults, "\n".join(faults)
    assert len(verdicts["leads on"]) > 10


@pytest.mark.parametrize(
    ("more", "count", "next_step"), [(None, 5, 200), ("200", 205, 2_000), ("2000", 2_005, None), ("9999", 5, 200)]
)
def test_a_reader_can_only_ask_for_the_steps(more, count, next_step):
    with shortening.collect(more) as omissions:
        assert len(shortening.shorten(range(3_000), 5, "rows")) == count
        assert len(shortening.shorten(range(count), 5, "rows that fit")) == count

    assert (omissions.nouns, omissions.next_step) == ({"rows"}, next_step)


def test_a_command_gets_all_rows():
    assert shortening.shorten("abc", 1, "letters") == ["a", "b", "c"]
