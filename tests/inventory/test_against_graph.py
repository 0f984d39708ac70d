"""Each page's dependants and counts agree with the graph of a sheet's rows, whatever is marked, signed or retired."""

import random
import re
from collections import Counter

import pytest

from registry.authoring import labels, lifecycle
from registry.catalog import entries
from registry.models import Integration, System, Team
from registry.set_up import organisation
from tests.console.browsing import sign_in, text
from tests.inventory.sheet import SYSTEMS, TEAM_OF, build_rows, find_dependents, format_sheet, import_sheet, submit


def take_step(chance, rows, ann, ada, sign):
    row = chance.choice([row for row in rows if row.stage in ("unsigned", "planned")])
    integration = Integration.objects.get(slug=row.slug)
    step = chance.choice(("mark", "mark", "submit", "sign", "rename", "retire"))
    if step == "mark":
        labels.mark_running([integration.pk], is_running=not row.runs, by=ann)
        row.stage = "planned" if row.runs else "unsigned"
    elif step == "submit" and row.runs:
        submit(row, ann)
        row.stage = "in_review"
    elif step == "sign":
        sign(submit(row, ann), "author", "approver")
        row.stage = "signed"
    elif step == "rename":
        team = Team.objects.get(slug=TEAM_OF[row.provider])
        entries.save_system(slug=row.provider, name=f"Kassa{chance.randrange(10**6)}", team=team, by=ada)
    elif step == "retire":
        lifecycle.retire(integration, by=ann, reason="Switched off")
        row.stage = "retired"


def list_slugs(browser, url):
    return {row.slug for row in browser.get(url).context["page"].rows}


def check_system(browser, rows, slug):
    direct, dependents = find_dependents(rows, slug)
    page = browser.get(f"/systems/{slug}/down/")
    hits = page.context["hits"]
    assert ({hit.system for hit in hits if hit.steps == 1}, {hit.system for hit in hits}) == (direct, dependents)
    stages = {row.slug: row.stage for row in rows}
    assert all(hit.is_unsigned == (stages[hit.integration] != "signed") for hit in hits)
    planned = {row.slug for row in rows if row.stage == "planned" and row.provider == slug}
    assert {revision.integration.slug for _, revision in page.context["planned"]} == planned
    view = browser.get("/landscape/", {"system": slug}).context["map_view"]
    assert {reach.place.slug for reach in view.dependents} == dependents
    for words in (text(page), text(browser.get("/landscape/", {"system": slug}))):
        assert not (re.search("Nothing that .{0,30}depends", words) and (direct or planned))
    assert browser.get(f"/systems/{slug}/").context["is_needed"] == bool(direct)
    name = System.objects.get(slug=slug).name
    named = {row.slug for row in rows if slug in (row.consumer, row.provider)}
    if name.startswith("Kassa"):
        assert list_slugs(browser, f"/integrations/?q={name}") == named
        groups = browser.get("/search/", {"q": f"{name} in:integrations"}).context["answer"].groups
        assert {hit.slug for group in groups for hit in group.hits} == named


def check_counts(browser, rows):
    for system in browser.get("/systems/?order=name").context["page"].rows:
        provides = sum(row.runs and row.provider == system.slug for row in rows)
        consumes = sum(row.runs and row.consumer == system.slug for row in rows)
        assert (system.provides, system.consumes) == (provides, consumes)
        assert len(list_slugs(browser, f"/integrations/?stage=running&role=provider&system={system.slug}")) == provides
    topics = browser.get("/topics/?order=name").context["page"].rows
    on_topics = [row for row in rows if row.protocol == "Kafka" and row.stage == "unsigned"]
    assert {topic.name for topic in topics if topic.is_unsigned} == {f"{row.slug}.done" for row in on_topics}
    page = browser.get("/teams/?order=name")
    signed, running = (sum(row.stage == "signed" for row in rows), sum(row.runs for row in rows))
    assert f"{signed} of {running} running integrations are signed" in text(page)
    links = re.findall(r'href="(/integrations/\?stage=(\w+)&amp;provided_by=(\w+))">\s*<[^>]+>(\d+)<', page.text)
    expected = Counter((row.stage, TEAM_OF[row.provider]) for row in rows if row.stage != "retired")
    assert {(stage, team): int(count) for _, stage, team, count in links} == expected
    for url, stage, team, _ in links:
        own = {row.slug for row in rows if (row.stage, TEAM_OF[row.provider]) == (stage, team)}
        assert list_slugs(browser, url.replace("&amp;", "&")) == own


@pytest.mark.long("importing")
@pytest.mark.parametrize("seed", range(2))
def test_pages_agree_with_the_graph_of_the_rows(catalog, ann, ada, paul, sign, seed):
    organisation.change(review_mode="one_approver", by=ada)
    chance, rows, browser = random.Random(seed), build_rows(seed), sign_in(ann)
    import_sheet(format_sheet(rows), ann)
    for _ in range(3):
        check_counts(browser, rows)
        for slug in SYSTEMS:
            check_system(browser, rows, slug)
        count = sum(row.stage == "unsigned" and TEAM_OF[row.provider] == "payments" for row in rows)
        assert re.findall(r"(\d+) integrations? of yours", text(sign_in(paul).get("/"))) == [str(count)] * bool(count)
        for _ in range(8):
            take_step(chance, rows, ann, ada, sign)
