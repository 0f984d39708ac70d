"""The ways in which text gets into the registry, each tried with awkward text."""

import contextlib
import json
import re
from functools import partial
from urllib.parse import SplitResult, parse_qs, quote, urlencode, urljoin, urlsplit

from django.core.files.uploadedfile import SimpleUploadedFile

from registry.accounts import tokens
from registry.design.record import documents
from registry.document.pickers import Names
from registry.models import Environment, Integration, System
from tests import record_fields
from tests.awkward import files, forms, operations, records, tour
from tests.awkward.visitor import LINKS, find_route, parse_page, undone
from tests.console.document.blocks import Window, load_revision

KNOWN = {
    "environment": "staging",
    "system": "order-service",
    "team": "customer",
    "integration": "orders-to-loyalty",
    "integrations": "orders-to-loyalty",
    "owner": "kim",
    "version": "1.0",
    "revision": "1.0",
}
EDITS_PER_REQUEST = 20
CREATE = {"create": "1"}
NOT_KEPT = re.compile(
    r"/account/security|/withheld|/retire|/discard|/withdraw|/submit|version>$|/people/\d|/letters/|source>/$"
)
"""Inputs whose writes are rolled back. They would hide what others write, or leave them nothing to change."""


def list_slugs():
    return set(Integration.objects.values_list("slug", flat=True))


def open_outcome(visitor, response):
    if response is not None and response.get("Location", "").startswith("/"):
        visitor.open_pages([response["Location"]], follows=lambda url: False)


def attempt(visitor, name, send):
    """Keep what was written, unless it would be in the way of other inputs. Return whether it was accepted."""
    cookies = visitor.client.cookies.copy()
    with undone() if NOT_KEPT.search(name) else contextlib.nullcontext():
        response = send()
        open_outcome(visitor, response)
    visitor.client.cookies.update(cookies)
    return response is not None


def submit_forms(visitor, filler, chosen_forms):
    """Return the number of accepted forms."""
    return sum(attempt(visitor, form.url, partial(forms.submit, visitor, filler, form)) for form in chosen_forms)


def call_operations(visitor, filler, side, chosen_operations):
    """Return the number of accepted operations."""
    _, secret = tokens.issue_personal(name="ci", person=visitor.person, by=visitor.person)
    system, environment = System.objects.get(slug="order-service"), Environment.objects.get(slug="production")
    service_headers = tour.issue_service_headers(visitor, system, environment)
    created_urls: dict[str, str] = {}

    def call(operation):
        draft = load_revision(side.values["slug"])
        url = side.url(operation.route.replace("<version:version>", "draft"))
        headers = {"Authorization": f"Bearer {secret}", "If-Match": draft.etag}
        if url.startswith(tour.SERVED_PATHS):
            headers = service_headers
        if operation.method == "patch":
            url = created_urls.get(operation.route.rpartition("/")[0], url)
        response = operations.call(visitor, filler, operation, url, headers, KNOWN)
        if response is not None and "Location" in response:
            created_urls[operation.route] = response["Location"]
        return response

    return sum(attempt(visitor, operation.route, partial(call, operation)) for operation in chosen_operations)


def import_file(visitor, filler, name):
    content, url = files.build_file(name, filler.texts).encode(), "/integrations/new/"
    file_name = f"{filler.texts.list_candidates(240)[0]}.{name.partition('.')[2]}"
    if name == files.SHEET:
        url = "/landscape/import/"
    with undone():
        api = "/api/v1/import/landscape?apply=true&" if name == files.SHEET else "/api/v1/import?"
        visitor.send("post", f"{api}filename={quote(file_name)}", content, "application/octet-stream")
    with undone():
        api = "/api/v1/integrations/orders-to-loyalty/descriptions?"
        visitor.send("post", f"{api}filename={quote(file_name)}", content, "application/octet-stream")
    preview = visitor.send("post", url, {"file": SimpleUploadedFile(file_name, content)}, follow=True)
    if preview is None or not preview.redirect_chain:
        return
    url = preview.redirect_chain[-1][0]
    for element in parse_page(preview).xpath("//main//form[@method='post']")[:1]:
        with undone():
            open_outcome(visitor, forms.submit(visitor, filler, forms.Form("post", url, element, CREATE)))
        fixed, fields = forms.read_controls(element, visitor.person, filler.texts)
        open_outcome(visitor, visitor.send("post", url, CREATE | fixed | {field.name: field.usual for field in fields}))


def create_released_record(visitor, texts, slug):
    """Return an awkward copy of an integration, or None after a fault."""
    document = documents.dump(load_revision(slug).record)
    document = records.move_to_awkward_catalog(document, texts, by=visitor.person)
    with visitor.noting_faults(f"release a copy of {slug}"):
        integration = records.create(document, texts, by=visitor.person)
        records.release(integration, texts, by=visitor.person)
        return integration


def apply_record_files(visitor, texts):
    for name in (texts.list_candidates(100)[0], *(records.choose_free_slug(Integration, texts) for _ in range(2))):
        record = json.dumps(records.build_scrambled_document(texts))
        visitor.send("post", "/api/v1/apply", {"files": {f"{name}.yaml": record}}, "application/json")


def save_draft(visitor, integration, document):
    url = f"/api/v1/integrations/{integration.slug}/revisions/draft"
    headers = {"If-Match": integration.current.etag}
    response = visitor.send("put", url, document, "application/json", headers=headers)
    assert response is None or response.status_code == 200, response.content


def type_into_editor(visitor, texts, integration):
    """Type into each field of the draft, whether it takes a text, a number or a choice."""
    window = Window(visitor.client, integration.slug)
    names, edits = Names(window.root.stored), []
    for case in record_fields.list_cases():
        node = window.root.descend(case.address)
        edits.append({"texts": [{"place": node.id, "text": texts.list_candidates(300)[0], "seen": names.write(node)}]})
    for start in range(0, len(edits), EDITS_PER_REQUEST):
        with visitor.noting_faults(f"type into the fields from number {start}"):
            assert window.post(edits[start : start + EDITS_PER_REQUEST]).status_code == 200


def change_queries(visitor, texts, pages):
    """Give each key in the query of a link an awkward text."""
    urls: dict[tuple[str, str], SplitResult] = {}
    for page_url, page in pages.items():
        for url in (page_url, *(urljoin(page_url, link) for link in page.xpath(LINKS))):
            if url.startswith("/") and "/exports/" not in url and (match := find_route(url)):
                for key in parse_qs(urlsplit(url).query):
                    urls.setdefault((match.route, key), urlsplit(url))
    for (_, key), url in urls.items():
        query = parse_qs(url.query) | {key: [texts.list_candidates(300)[0]]}
        visitor.send("get", f"{url.path}?{urlencode(query, doseq=True)}")
