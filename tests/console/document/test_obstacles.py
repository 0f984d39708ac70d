"""The editor's one number says what keeps a draft from being submitted. The judge is the button itself."""

import random

import pytest
from django.db import transaction

from registry.design.skeletons import TEMPLATES
from registry.models import Organisation
from registry.services.review import obstacles
from tests.console.browsing import form, sign_in, text
from tests.console.document.blocks import DESIGN, SLUG, Window, load_revision, parse, read_text, start

SUBMIT = f"/integrations/{SLUG}/submit/"
TEXTS = ("", "", "", "0", "3", "2 s", "not known", "nobody", "order-service")
EDITS = 8


def find_number(page):
    return parse(page).find(id="obstacles")


def count(page):
    link = find_number(page)
    return int(read_text(link).split()[0]) if link else 0


def press_submit(client):
    """Answer all that the dialog asks, return whether the draft went into review, and take that back."""
    with transaction.atomic():
        fields = form(client.get(SUBMIT), "submit") | {"change_note": "New.", "justification": "As agreed."}
        client.post(SUBMIT, fields | {"later": "1", "keeps_defaults": "on", "password": ""})
        is_submitted = load_revision().state == "in_review"
        transaction.set_rollback(True)
    return is_submitted


def edit_at_random(window, rng):
    """Change a value or add an item. Return the bar as the script gets it."""
    nodes = [node for block in window.root.walk_blocks() for node in block.walk_block() if node.is_typed]
    stated = [node for node in nodes if node.is_stated]
    if rng.random() < 0.3:
        window.press("undo")
    elif rng.random() < 0.2:
        window.press("add", "events", text=f"event-{rng.randrange(1_000)}")
    else:
        window.type(rng.choice(rng.choice((nodes, stated))).address, rng.choice(TEXTS))
    reply = window.post([]).json()
    window.look()
    return reply.get("page") or reply["parts"][0]


@pytest.mark.slow
@pytest.mark.long("sweeps")
@pytest.mark.parametrize("kind", [template.name for template in TEMPLATES])
def test_the_number_is_zero_exactly_when_submit_succeeds(kind, catalog, ann):
    rng, client = random.Random(kind), start(ann, kind)
    window = Window(client)
    bar = client.get(DESIGN).content
    for step in range(EDITS):
        assert (count(bar) == 0) == press_submit(client), step
        heading = parse(client.get(SUBMIT).content).find(id="errors")
        assert count(bar) == (int(read_text(heading).split()[1]) if heading else 0), step
        bar = edit_at_random(window, rng)


def test_the_number_leads_from_one_yellow_blank_to_the_next_without_a_script(catalog, ann):
    client = start(ann, "rest")
    page = client.get(DESIGN).content
    assert (count(page), parse(page).select(".is-needed"), press_submit(client)) == (0, [], True)
    assert len(parse(page).select(".is-blank")) > 10
    needed = ["overview.criticality", "parties.0.team"]
    window = Window(client)
    for address in needed:
        window.type(address, "")
    page = client.get(DESIGN).content
    assert read_text(find_number(page)) == "2 things before you can submit"
    assert [blank["data-address"] for blank in parse(page).select(".is-needed")] == needed
    assert not press_submit(client)
    for address in (*needed, needed[0]):
        page = client.get(find_number(page)["href"]).content
        assert parse(page).select_one(".is-needed[autofocus]")["name"] == address


def test_a_blank_only_counts_where_the_organisation_requires_it(catalog, ann):
    client = start(ann, "rest")
    Organisation.objects.update(requires_completeness=True)
    page = client.get(DESIGN).content
    assert count(page) > 5
    assert "is-needed" in parse(page).find(attrs={"data-address": "overview.impact_if_down"})["class"]


def test_too_many_settings_count_and_the_submit_page_says_why(draft, ann, monkeypatch):
    client = sign_in(ann)
    monkeypatch.setattr(obstacles, "MAX_BODY_SIZE", 1_500)
    link = find_number(client.get(DESIGN).content)
    assert read_text(link) == "1 thing before you can submit"
    assert "the limit is 1,500. Split the integration in two." in text(client.get(link["href"]))
    assert not press_submit(client)


def test_a_warning_is_reachable_and_not_counted(draft, ann):
    window = Window(sign_in(ann))
    window.type("contracts.0.policy.retry.jitter", "none")
    page = window.client.get(DESIGN).content
    link = parse(page).find("a", string="Warnings to fix or explain")
    assert count(page) == 0
    assert parse(page).select(link["data-next"])
    assert parse(window.client.get(link["href"]).content).find(id=link["href"].partition("#")[2])
