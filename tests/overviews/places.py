"""Reads what each page says of the only integration, from its HTML alone."""

from tests.console.browsing import sign_in
from tests.console.document.blocks import parse


def read_places(person, slug, team):
    """Return "broken", "attention" or "quiet" for each place."""
    browser = sign_in(person)

    def read(path, broken, attention):
        page = parse(browser.get(path).content)
        if page.select(broken):
            return "broken"
        return "attention" if page.select(attention) else "quiet"

    own = f"/integrations/{slug}/"
    return {
        "list": read("/integrations/", "td .badge.is-outage", "td .badge.is-warn"),
        "map": read("/landscape/", ".map-line .is-bad", ".map-line .is-warn"),
        "header": read(f"{own}changes/", ".outage, #current-status .is-outage", "#current-status .is-warn"),
        "overview": read(own, ".outage, #problems [data-state=broken]", "#problems li"),
        "problems": read("/problems/", ".outage, .problem-rows [data-state=broken]", ".problem-rows li"),
        "team": read(f"/teams/{team}/", ".problem-rows [data-state=broken]", ".problem-rows li"),
    }


def read_agreed(person, slug, team):
    places = read_places(person, slug, team)
    assert len(set(places.values())) == 1, places
    return places["list"]
