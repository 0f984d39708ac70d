"""People who may not read a source's messages find no word of a message or its error, wherever they look."""

import json
import re
from typing import Any

import pytest
from bs4 import BeautifulSoup
from django.core import mail
from django.urls import reverse

from registry.dead_letters.brokers import BrokerMessage
from registry.dead_letters.redrives import jobs, reports
from registry.models import Environment, Event, OutboxMessage
from tests import letters
from tests.access import company
from tests.console.browsing import sign_in, text
from tests.registry.dead_letters.redrives import redriving
from tests.registry.dead_letters.redrives.conftest import design_document as design_document
from tests.registry.dead_letters.redrives.conftest import stream as stream

pytestmark = pytest.mark.slow

NAME = "Quillfeather"
ERRORS = (
    {"x-registry-error-class": "shop.NoAddressError", "x-registry-error-message": f"No address for {NAME}"},
    {"error": f"Customer {NAME} is unknown"},
    {"error": "Too late", "error_type": NAME},
    {"x-exception-stacktrace": f"{NAME}: unknown customer\n\tat shop.{NAME}.bill(Shop.java:1)"},
    {"MT-Reason": f"{NAME} refused"},
    {"x-registry-error-message": "Too early", "x-registry-group": NAME},
    {"x-registry-error-message": "Elsewhere", "x-registry-topic": f"orders.{NAME}", "ce_type": NAME},
)
FILTERS: tuple[dict[str, Any], ...] = (
    {"q": NAME},
    {"body": NAME},
    {"search": NAME},
    {"error_class": NAME},
    {"facts": {"customer": NAME}},
    {"ordering_key": NAME},
    {"wire_id": f"{NAME}-early-1"},
    {"consumer": NAME},
    {},
)
_FOLLOWED_LINK = re.compile(r"/(dead-letters|problems|inbox|trail)/")


def build_messages(batch):
    body = json.dumps({"customer": NAME}).encode()
    for number, headers in enumerate(ERRORS):
        yield BrokerMessage(
            f"{batch}-{number}", body, tuple(headers.items()), NAME.encode(), f"{NAME}-{batch}-{number}"
        )


@pytest.fixture
def source(approved, stream, oncall):
    """A source with such messages. Redrives have found them by the name, and the last one awaits approval."""
    source = redriving.create_source(approved, stream.name, by=oncall, searchable=["customer"])
    letters.collect(source, *build_messages("early"))
    Environment.objects.update(second_person_above=0)
    for number, filters in enumerate(FILTERS):
        draft = jobs.create_draft(source, filters, reason="Fixed", idempotency_key=f"key-{number}", by=oncall)
        job = redriving.drive(jobs.start(draft, by=oncall))
        if filters and job.state not in jobs.ENDED:
            jobs.cancel(job, reason="Too early", by=oncall)
    assert job.state == "awaiting_approval"
    reports.send_due()
    letters.collect(source, *build_messages("later"))
    return source


def list_addresses(source):
    """Every route, filled in with each of the source's causes, messages and redrives."""
    keys = {"slug": source.integration.slug, "source": source.pk, "key": source.pk, "environment": "production"}
    variants = [{"format": "csv"}, {"format": "json"}]
    variants += [{"group": group.pk} for group in source.groups.all()]
    variants += [{"letter": letter.pk, "letters/key": letter.pk} for letter in source.letters.all()]
    variants += [{"job": job.pk, "redrives/key": job.pk} for job in source.redrives.all()]
    return {company.Side(keys | variant).url(route) for route in company.iter_routes() for variant in variants}


def read_everything(person, source):
    browser, pages = sign_in(person), dict[str, str]()
    for address in sorted(list_addresses(source)):
        pages[address] = browser.get(address).getvalue().decode(errors="replace")
    html_pages = [BeautifulSoup(page, "lxml") for page in pages.values() if page.lstrip().startswith("<!")]
    links = {str(link["href"]) for page in html_pages for link in page.select("main a[href]")}
    for address in sorted(filter(_FOLLOWED_LINK.match, links - set(pages))):
        pages[address] = browser.get(address).getvalue().decode(errors="replace")
    return pages


@pytest.mark.parametrize("outsider", ["mallory", "ada"])
def test_no_page_or_endpoint_shows_the_name(source, request, outsider):
    pages = read_everything(request.getfixturevalue(outsider), source)
    assert [address for address, page in pages.items() if NAME.lower() in page.lower()] == []
    assert "NoAddressError" in pages[reverse("source", args=[source.pk])]


def test_no_event_or_mail_has_the_name(source):
    texts = [*Event.objects.values(), *OutboxMessage.objects.values(), *(sent.message() for sent in mail.outbox)]
    assert [str(stored) for stored in texts if NAME.lower() in str(stored).lower()] == []


def test_no_search_or_filter_tells_whether_the_name_occurs(source, mallory):
    browser = sign_in(mallory)
    names = ("q", "search", "body", "error_class", "consumer")
    for address in (
        *(reverse(name) for name in ("search", "dead-letters", "dead-letters-search", "redrives", "problems")),
        *(reverse(name, args=[source.pk]) for name in ("source", "letters-search")),
        *("/trail/", "/api/v1/search", f"/api/v1/dead-letters/{source.pk}/letters"),
    ):
        present, absent = (
            text(browser.get(address, dict.fromkeys(names, word), follow=True)).replace(word, "")
            for word in (NAME, "Xylophonist")
        )
        assert present == absent, address


def test_a_reader_still_sees_the_errors(source, cora):
    browser = sign_in(cora)
    group = source.groups.get(message__startswith="Customer")
    for address in (
        reverse("source", args=[source.pk]),
        reverse("cause", args=[source.pk, group.pk]),
        reverse("integration-dead-letters", args=[source.integration.slug]),
        reverse("redrive", args=[source.redrives.get(state="awaiting_approval").pk]),
    ):
        assert f"Customer {NAME} is unknown" in text(browser.get(address)), address
