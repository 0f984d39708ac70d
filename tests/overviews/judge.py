"""Reads each overview as its user would, and says what it should list according to the served settings."""

import csv
import re

from registry.models import Integration
from tests.overviews.company import SYSTEMS

PLANNED_FLOW = re.compile(r'<p class="flow">(?:(?!</p>).)*>planned</span>\s*</p>', re.DOTALL)


def read_section(page, name):
    section = re.search(rf'<section[^>]*aria-labelledby="{name}".*?</section>', page, re.DOTALL)
    return section[0] if section else ""


def read_links(page, name, prefix="/integrations/"):
    return set(re.findall(rf'href="{re.escape(prefix)}([\w-]+)', read_section(page, name)))


def read_live(page, name, prefix="/systems/", saying=""):
    """Return where the boxes or rows of a section lead, without those that are marked as planned."""
    slugs = set()
    section = PLANNED_FLOW.sub("", read_section(page, name))
    for entry in re.split(r"<(?:li|tr)\b", section):
        if "is-planned" not in entry and re.search(saying, entry):
            slugs.update(re.findall(rf'href="{prefix}([\w-]+)', entry))
    return slugs


def read_csv(browser, url):
    response = browser.get(url)
    if response.status_code != 200:
        return []
    return list(csv.DictReader(response.getvalue().decode().splitlines()))


def find_dependents(system, served):
    reached = {system}
    for _ in SYSTEMS:
        reached |= {row.design.consumer for row in served if row.design.provider in reached}
    return reached - {system}


def compare_system(browser, api, served, system):
    """Yield the name of each overview, what it says, and what is right."""
    provided = [row for row in served if row.design.provider == system]
    provides = {row.slug for row in provided}
    uses = {row.slug for row in served if row.design.consumer == system}
    page = browser.get(f"/systems/{system}/").text
    yield "provides", read_live(page, "integrations", "/integrations/", rf">\s*\w+ calls {system}"), provides
    yield "uses", read_live(page, "integrations", "/integrations/", rf">\s*{system} calls"), uses
    consumers = {row.design.consumer for row in provided}
    providers = {row.design.provider for row in served if row.design.consumer == system}
    team_page = browser.get(f"/teams/{system}-team/").text
    for picture in (page, team_page):
        yield "used by", read_live(picture, "consumers"), consumers
        yield "depends on", read_live(picture, "providers"), providers
    counts = {row.slug: (row.provides, row.consumes) for row in browser.get("/systems/").context["page"].rows}
    yield "list of systems", counts[system], (len(provides), len(uses))
    yield "team", read_live(team_page, "integrations", "/integrations/"), provides | uses
    yield "topic", read_live(browser.get(f"/topics/{system}.events/").text, "consumers"), consumers
    for path in (f"topics/{system}.events", f"events/com.example.{system}"):
        declarations = api.get(f"/api/v1/{path}").json().get("declarations", [])
        live = {(row["integration"], row["version"]) for row in declarations if row.get("is_live")}
        yield path, live, {(row.slug, row.version) for row in provided}
    newest = Integration.objects.filter(current__document__parties__contains=[{"system": system}])
    listed = {row["slug"] for row in api.get(f"/api/v1/integrations?system={system}").json()["items"]}
    yield "API filter", listed, provides | uses | {integration.slug for integration in newest}
    production = [row for row in served if row.environment == "production"]
    for environment, rows in (("production", production), ("", served)):
        view = browser.get(f"/landscape/?system={system}&environment={environment}").context["map_view"]
        yield f"map {environment}", {reach.place.slug for reach in view.dependents}, find_dependents(system, rows)
    hit = read_csv(browser, f"/systems/{system}/down/export.csv")
    yield "down", {row["system"] for row in hit}, find_dependents(system, production)
    impacts = {f"{row.design.consumer} misses {system}." for row in production if row.design.provider == system}
    yield "impacts", {row["impact_if_down"] for row in hit if row["steps"] == "1"}, impacts


def compare_company(browser, api, served):
    flows = read_csv(browser, "/data-flows/export.csv")
    live_flows = {(row["integration"], row["version"], row["to"]) for row in flows if row.get("status") != "planned"}
    yield "data flows", live_flows, list_personal_flows(served)
    versions = set()
    for row in api.get("/api/v1/integrations").json()["items"]:
        versions |= {(row["slug"], live["environment"], live["version"]) for live in row.get("live", [])}
    yield "API list", versions, {(row.slug, row.environment, row.version) for row in served}
    production = [row for row in served if row.environment == "production"]
    for slug in {row.slug for row in production}:
        contacts = read_section(browser.get(f"/integrations/{slug}/").text, "contacts")
        systems = {
            side for row in production if row.slug == slug for side in (row.design.consumer, row.design.provider)
        }
        yield "who to call", set(re.findall(r"[\s>](\w+)@example", contacts)), systems


def compare_day(browser, api, served, day):
    production = [row for row in served if row.environment == "production"]
    versions = {(row.slug, row.version, True) for row in production}
    rows = read_csv(browser, f"/lists/integrations/export.csv?live_on={day}")
    yield "list on a day", {(row["slug"], row["version"], "Zoe" in row["signed_by"]) for row in rows}, versions
    rows = api.get(f"/api/v1/live-versions?on={day}").json()["items"]
    yield "API on a day", {(row["integration"], row["version"], len(row["signatures"]) == 2) for row in rows}, versions
    flows = read_csv(browser, f"/data-flows/export.csv?on={day}")
    yield (
        "flows on a day",
        {(row["integration"], row["version"], row["to"]) for row in flows},
        list_personal_flows(production),
    )
    rows = api.get(f"/api/v1/live-versions?on={day}&classification=personal").json()["items"]
    api_flows = {(row["integration"], row["version"], *row["flows"][0]["targets"]) for row in rows}
    yield "API flows on a day", api_flows, list_personal_flows(production)


def list_personal_flows(served):
    return {(row.slug, row.version, row.design.provider) for row in served if row.design.classification == "personal"}
