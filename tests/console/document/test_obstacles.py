"""The editor's one number says what keeps a draft from being submitted. The judge is the button itself."""

import random

import pytest
from django.db import transaction

from registry.design.skeletons import TEMPLATES
from registry.models import Organisation
from registry.review import obstacles
from tests.console.browsing import form, sign_in, text
from tests.console.document.blocks import DESIGN, SLUG, Window, load_revision, parse, read_text, start

SUBMIT = f"/integrations/{SLUG}/submit/"
TEXTS = ("", "", "", "0", "3", "2 s", "not known", "nobody", "order-service")
EDITS = 8


def find_number(page):
    return parse(page).find(id="obstacles")


def count(page):
    link = find_number(page)
    return int(read_text(link).split()[-1]) if link else 0


def press_submit(client):
    """Answer all that the dialog asks, return whether the draft went into review, and take that back."""
    with transaction.atomic():
        fields = form(client.get(SUBMIT), "submit") | {"change_note": "New.", "justification": "As agreed."}
        client.post(SUBMIT, fields | {"later": "1", "password": ""})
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
def test_the_number_is_that_of_the_dialog_and_only_errors_stop_it(kind, catalog, ann):
    rng, client = random.Random(kind), start(ann, kind)
    window = Window(client)
    bar = client.get(DESIGN).content
    for step in range(EDITS):
        dialog = parse(client.get(SUBMIT).content)
        errors, warnings = (dialog.select(f"section.is-{severity} > p") for severity in ("error", "warning"))
        assert (not errors) == press_submit(client), step
        assert count(bar) == len(errors) + len(warnings), step
        bar = edit_at_random(window, rng)


@pytest.mark.long("document")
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
    assert read_text(find_number(page)) == "Must fix: 2"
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


@pytest.mark.long("document")
def test_too_many_settings_count_and_the_submit_page_says_why(draft, ann, monkeypatch):
    client = sign_in(ann)
    monkeypatch.setattr(obstacles, "MAX_BODY_SIZE", 1_500)
    link = find_number(client.get(DESIGN).content)
    assert read_text(link) == "Must fix: 1"
    assert "the limit is 1,500. Split the integration in two." in text(client.get(link["href"]))
    assert not press_submit(client)


@pytest.mark.long("document")
def test_a_warning_is_counted_and_reachable(draft, ann):
    window = Window(sign_in(ann))
    window.type("contracts.0.policy.retry.jitter", "none")
    page = window.client.get(DESIGN).content
    link = find_number(page)
    assert count(page) == 1
    assert parse(page).select(link["data-next"])
    assert parse(window.client.get(link["href"]).content).find(id="warnings")
