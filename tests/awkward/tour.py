"""Opens all that shows stored text: pages, the API, exports, generated files, and the worker's own tasks."""

from dataclasses import replace
from urllib.parse import quote

from registry.accounts import tokens
from registry.authoring import rechecks, surveys
from registry.exporting import EXPORTERS
from registry.models import System
from registry.monitoring.observations import comparing
from registry.monitoring.rendering import RENDERINGS
from registry.notifications import outbox
from registry.releases.dialects import DIALECTS
from registry.review import reminders
from registry.signing import obstacles
from tests.access import company
from tests.awkward.visitor import UNCHANGING_PATHS

TASKS = (outbox.deliver, surveys.run, rechecks.recheck, obstacles.check_due, reminders.remind, comparing.run)
SERVED_PATHS = ("/api/v1/settings", "/api/v1/instances", "/api/v1/dead-letters/resolved", "/spring/", "/ofrep/", "/v3/")
RECORD_PATHS = ("/integrations/", "/api/v1/integrations/")
SLOW_EXPORTS = ("/pdf/", "/all.zip/")
NAMES = {
    "/integrations/<plain:slug>/exports/<str:name>/": [exporter.name for exporter in EXPORTERS],
    "/api/v1/settings/<name:slug>/as/<name:dialect>": [dialect.name for dialect in DIALECTS],
    "/api/v1/integrations/<name:slug>/monitoring/<name:rendering>": [rendering.name for rendering in RENDERINGS],
    "/api/v1/monitoring/<name:rendering>": [rendering.name for rendering in RENDERINGS],
}
"""These routes are opened with each name as their last parameter."""


def list_urls(side, routes):
    urls: dict[str, None] = {}
    for route in routes:
        if not route.startswith(UNCHANGING_PATHS):
            urls[side.url(route)] = None
        for name in NAMES.get(route, ()):
            before, _, parameter = route.rpartition("<")
            urls[side.url(before + name + parameter.partition(">")[2])] = None
    return list(urls)


def get_slug(url):
    """Return the slug of the integration that a URL is about, or ""."""
    for path in RECORD_PATHS:
        if url.startswith(path) and (slug := url.removeprefix(path).partition("/")[0].partition("?")[0]) != "new":
            return slug
    return ""


def open_shared_pages(visitor, side, *, slugs=()):
    """Run the worker's tasks. Then open all that belongs to no integration, and follow links to those with `slugs`."""
    for task in TASKS:
        with visitor.noting_faults(f"{task.__module__}.{task.__name__}"):
            task()
    urls = [url for url in list_urls(side, company.iter_routes()) if not get_slug(url)]
    return visitor.open_pages(urls, follows=lambda url: get_slug(url) in ("", *slugs))


def open_record(visitor, side, integration, *, routes=None, is_printed=False):
    """Open all URLs of an integration, or only those of `routes`, and the settings that its consumers are served."""
    integration.refresh_from_db()
    record, slug = integration.current.record, integration.slug
    names = {"slug": slug, "version": "in-force" if integration.in_force else "draft"}
    for contract in record.contracts[:1]:
        names |= {"contract": contract.name, "consumer": contract.consumer, "provider": contract.provider}
    side = replace(side, values=side.values | names)
    urls = [url for url in list_urls(side, routes or company.iter_routes()) if get_slug(url) == slug]
    if not is_printed:
        urls = [url for url in urls if not url.endswith(SLOW_EXPORTS)]
    for topic in filter(None, (topic.name for topic in record.topics)):
        urls += [f"/topics/{quote(topic)}/", f"/api/v1/topics/{quote(topic)}"]
    for event in filter(None, (event.type for event in record.events)):
        urls += [f"/events/{quote(event)}/", f"/api/v1/events/{quote(event)}"]
    for release in integration.releases.order_by("-environment_id")[:1]:
        for party in record.parties:
            if party.role == "consumer" and (system := System.objects.filter(slug=party.system).first()):
                _open_settings(visitor, side, system, release.environment)
    return visitor.open_pages(urls, follows=lambda url: not routes and get_slug(url) == slug and "/exports/" not in url)


def _open_settings(visitor, side, system, environment):
    headers = issue_service_headers(visitor, system, environment)
    side = replace(side, values=side.values | {"spring/name": system.slug, "profiles": "default"})
    for url in list_urls(side, [route for route in company.iter_routes() if route.startswith(SERVED_PATHS)]):
        if url.startswith(("/ofrep/", "/v3/")):
            visitor.send("post", url, {}, "application/json", headers=headers)
        else:
            visitor.send("get", url, headers=headers)


def issue_service_headers(visitor, system, environment):
    _, secret = tokens.issue_service(name="ci", system=system, environment=environment, by=visitor.person)
    return {"Authorization": f"Bearer {secret}"}
