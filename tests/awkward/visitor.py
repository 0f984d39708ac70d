"""A user who sends requests and follows links, and notes each answer with status 500."""

import contextlib
import re
import traceback
from collections import deque
from urllib.parse import parse_qs, unquote, urljoin, urlsplit

import lxml.html  # type: ignore[import-untyped]
import yaml
from django.db import transaction
from django.test import Client
from django.urls import Resolver404, resolve

from server.places import PROJECT
from tests.awkward.texts import SLUGS

UNCHANGING_PATHS = ("/manual/", "/static/", "/sdk/", "/rules/", "/api/docs/", "/api/schema", "/sign-in/")
"""These show no stored text."""
LINKS = "//@href | //@hx-get | //img/@src"


@contextlib.contextmanager
def undone():
    with transaction.atomic():
        yield
        transaction.set_rollback(True)


class Visitor:
    def __init__(self, person):
        self.person = person
        self.client = Client()
        self.client.force_login(person)
        self.faults = {}
        """An example of each fault, by its exception and its place in the code."""

    @contextlib.contextmanager
    def noting_faults(self, action):
        try:
            with transaction.atomic():
                yield
        except Exception as error:
            places = []
            for frame in traceback.extract_tb(error.__traceback__):
                file = frame.filename.removeprefix(f"{PROJECT}/")
                if not file.startswith(("/", ".", "<", "server/")):
                    places.append(f"{file}:{frame.lineno}")
            self.faults.setdefault(
                f"{type(error).__name__} in {' > '.join(places[-3:])}", f"{action:.200}: {error!s:.300}"
            )

    def send(self, method, url, *body, **options):
        """Return the response, or None after a fault."""
        with self.noting_faults(f"{method.upper()} {url}"):
            response = getattr(self.client, method)(url, *body, **options)
            response.getvalue()
            assert response.status_code != 500
            if response.status_code == 200 and "yaml" in response.get("Content-Type", ""):
                list(yaml.load_all(response.content, yaml.CSafeLoader))
            for name, header in response.items():
                assert header.isascii(), f"the web server can't send the header {name}"
            return response

    def open_pages(self, urls, *, follows=lambda url: True):
        """Open these pages, and each linked page that has a new trait. Return the HTML pages by URL."""
        waiting, pages = deque(urls), {}
        seen_traits = set().union(*map(list_traits, urls))
        while waiting:
            url = waiting.popleft()
            response = self.send("get", url)
            if response is None:
                continue
            links = [response.get("Location", "")]
            if response.status_code == 200 and is_page(response):
                pages[url] = parse_page(response)
                links += pages[url].xpath(LINKS)
            for link in links:
                if link.startswith(("/", "?")) and not link.startswith(("//", *UNCHANGING_PATHS)):
                    target = urljoin(url, link).partition("#")[0]
                    if follows(target) and not (traits := list_traits(target)) <= seen_traits:
                        seen_traits |= traits
                        waiting.append(target)
        return pages


def is_page(response):
    return response.get("Content-Type", "").startswith("text/html") and bool(response.getvalue().strip())


def parse_page(response):
    return lxml.html.document_fromstring(response.content.decode())


def find_route(url):
    try:
        return resolve(unquote(urlsplit(url).path))
    except Resolver404:
        return None


def list_traits(url):
    """Return what may make a page differ from others: its route, its awkward names, and the keys of its query."""
    if (match := find_route(url)) is None:
        return set()
    names = [name for name in match.kwargs.values() if isinstance(name, str) and not is_plain(name)]
    return {(match.route, trait) for trait in ("", *names, *parse_qs(urlsplit(url).query))}


def is_plain(name):
    return name not in SLUGS and re.fullmatch(r"[a-z][a-z.-]{3,60}(?:v1)?", name) is not None
