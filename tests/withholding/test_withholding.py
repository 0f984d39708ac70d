"""A harmless-looking name is signed, corrected and withheld."""

import html
import io
import json
import zipfile
from dataclasses import asdict
from functools import partial
from urllib.parse import quote

import pytest
from django.core import mail
from django.test import Client
from django.utils import timezone
from model_bakery import baker

from registry import exporting
from registry.access.withholding import mask_column
from registry.accounts import tokens
from registry.authoring import attachments, descriptions, lifecycle, rechecks, revisions, uploads
from registry.design.change_sets.summaries import Summary
from registry.design.record import documents
from registry.design.withheld_text import WithheldText
from registry.models import ChangeSet, Environment, Event, Integration, OutboxMessage, Review, System, Withholding
from registry.notifications import outbox
from registry.review import submitting, threads
from registry.review.evidence_files import check
from registry.support.errors import Conflict, Invalid, NotAllowed
from registry.withholding import acts
from tests import sample_data, states
from tests.access import company
from tests.console.browsing import form, sign_in, text
from tests.console.document.blocks import SLUG, Window, load_revision
from tests.withholding.traces import read_answer

pytestmark = pytest.mark.quick

NAME = "Jürgen O'Quillfeather"
WORD = "quillfeather"
HOST = "brambleworth"
BASE = f"/integrations/{SLUG}"
REASON = "Name of a customer"


def save_description(title, by):
    content = f"openapi: 3.1.0\ninfo:\n  title: Payments\n  description: For {title}"
    [description] = uploads.read(content.encode(), "api.yaml").descriptions
    descriptions.save(load_revision(), description, by=by)


@states.shared_fixture
def corrected(integration, ann, cora, paul, ivy, zoe):
    """1.0 has the name in prose, an example, files, a comment and a note, and a host in its settings."""
    sign = states.build_signer({"ann": ann, "cora": cora, "paul": paul, "ivy": ivy, "zoe": zoe})

    def approve(note):
        draft = load_revision()
        sign(submitting.submit(draft, by=ann, if_match=draft.etag, change_note=note, justification=note))

    clean_document = load_revision().document
    document = json.loads(json.dumps(clean_document).replace("https://", f"https://{HOST}."))
    document["overview"] |= {"purpose": f"{'Pay. ' * 35}Ask {NAME} about it.", "project": NAME.upper()}
    document["contracts"][0]["operations"][0]["request_example"] = json.dumps({"orderId": NAME})
    revisions.save(load_revision(), document, by=ann, if_match=load_revision().etag)
    attachments.attach(load_revision(), {"list.txt": NAME.encode()}, by=ann)
    save_description(NAME, ann)
    threads.resolve(threads.open_thread(load_revision(), path="", text=f"Who is {NAME}?", by=cora), by=cora)
    approve(f"As {NAME} asked")
    draft = revisions.start_draft(Integration.objects.get(), by=ann)
    clean_document["overview"]["purpose"] = f"{'Pay. ' * 35}Ask Jürgen from sales about it."
    revisions.save(draft, clean_document, by=ann, if_match=draft.etag)
    save_description("a customer", ann)
    approve("Corrected")
    return Integration.objects.get()


@pytest.fixture
def withheld(corrected, ada):
    acts.withhold(HOST, reason="Secret project", by=ada)
    return acts.withhold(NAME, reason=REASON, by=ada)


def list_urls():
    review = Review.objects.earliest("pk")
    release = review.integration.releases.filter(environment__slug="staging").earliest("number")
    values = {
        "slug": SLUG,
        "version": "1.0",
        "digest": review.content_hash,
        "release": release.number,
        "attachments/digest": review.record.attachments[0].sha256,
        "descriptions/name": review.integration.descriptions.earliest("pk").name,
        "comments/key": review.revision.threads.get().comments.get().pk,
        "withheld/key": Withholding.objects.values_list("pk", flat=True).last(),
        "systems/slug": "payment-service",
        "libraries/name": "envoy",
    }
    side = company.Side(company.ANYWHERE | values)
    urls = [side.url(route) for route in company.iter_routes() if not route.startswith(("/manual", "/api/schema"))]
    for url in list(urls):
        if url.startswith(BASE) and "?" not in url:
            urls.append(f"{url}?revision=1.0&version=1.0&from=1.0&review={review.pk}")
        elif url.startswith(f"/api/v1{BASE}") and "?" not in url:
            urls += [f"{url}?version=1.0", f"{url}?from=1.0&to=in-force"]
    for exporter in exporting.EXPORTERS:
        urls += [f"{BASE}/exports/{exporter.name}/?revision=1.0", f"/api/v1{BASE}/exports/{exporter.name}?version=1.0"]
    return [*urls, "/trail/?each=1", "/trail/export.json", "/search/?q=quilfeather", "/api/v1/search?q=quil"]


def read_routes(person):
    client, leaks, marked_urls = sign_in(person), [], []
    for url in list_urls():
        answer = read_answer(client.get(url))
        if WORD[:8] in answer or HOST in answer:
            leaks.append(url)
        if "withheld-text-" in answer:
            marked_urls.append(url)
    return leaks, marked_urls


@pytest.mark.long("sweeps")
@pytest.mark.parametrize("kind", company.KINDS)
def test_no_route_shows_it_to_any_role(withheld, cora, kind):
    cora.groups.set(map(sample_data.get_group, company.KINDS[kind]))
    cora.is_external = kind == "external"
    cora.save()
    leaks, marked_urls = read_routes(cora)
    assert leaks == []
    assert len(marked_urls) > 20


@pytest.mark.long("document")
def test_an_administrator_searches_withholds_and_reverses(corrected, ada, mallory):
    client, old_version = sign_in(ada), f"{BASE}/design/?revision=1.0"
    preview = text(client.post("/withheld/search/", {"text": NAME}))
    assert "Versions 1 Orders to payments 1.0" in preview and "Audit log" in preview
    assert "epeats withheld text" in text(client.post("/withheld/new/", {"text": NAME, "reason": NAME}))

    page_url = client.post("/withheld/new/", {"text": NAME, "reason": REASON})["Location"]

    page = sign_in(mallory).get(old_version)
    assert WORD not in read_answer(page) + Event.objects.latest("pk").data.lower()
    assert f"that {ada.name} has withheld: {REASON}" in text(page)
    client.post(f"{page_url}reverse/", {"reason": "It was made up"})
    assert NAME in text(sign_in(mallory).get(old_version))


@pytest.mark.slow
def test_what_can_be_corrected_is_corrected_first(approved, ada, ann):
    for current_text in (approved.purpose, approved.name, ann.name, "approved", "revision.submitted"):
        with pytest.raises(Conflict, match="Nothing was withheld"):
            acts.withhold(current_text, reason=REASON, by=ada)
    with pytest.raises(NotAllowed):
        acts.preview(NAME, by=ann)


@pytest.mark.long("document")
def test_a_token_reads_a_valid_record_that_cannot_be_saved_back(withheld, ann, ada):
    client = Client(headers={"Authorization": f"Bearer {tokens.issue_personal(name='ci', person=ann, by=ann)[1]}"})
    response = client.get(f"/api/v1{BASE}/revisions/1.0")
    marker = f"(withheld-text-{withheld.pk} by {ada.name} - {REASON})"
    assert documents.parse(response.json()).overview.project == marker
    assert "Secret project" in response["Registry-Withheld"]
    draft = revisions.start_draft(Integration.objects.get(), by=ann)
    with pytest.raises(Invalid, match="was withheld"):
        revisions.save(draft, response.json(), by=ann, if_match=draft.etag)


@pytest.mark.long("document")
def test_a_refused_restore_shows_nothing_in_its_comparison(withheld, ann):
    page = sign_in(ann).post(f"{BASE}/restore/?from=1.0", {"section": "overview"})
    assert "contains text that was withheld" in text(page)
    assert WORD not in read_answer(page)


@pytest.mark.long("document")
def test_a_draft_goes_on_and_its_history_is_masked(draft, ann, ada):
    window = Window(sign_in(ann))
    for typed in (NAME[:-1], NAME, "Nobody"):
        window.type("overview.purpose", typed)
    acts.withhold(NAME, reason=REASON, by=ada)
    for url in (f"{BASE}/design/history/?from=3&to=3", "/trail/?each=1"):
        answer = read_answer(window.client.get(url))
        assert WORD[:8] not in answer and "withheld-text-" in answer
    assert "was withheld" in window.press("undo")["refusal"]
    window.type("overview.project", "Other")
    assert load_revision().record.overview.purpose == "Nobody"


@pytest.mark.long("document")
def test_a_retired_integration_is_no_longer_found_by_it(approved, ada):
    Integration.objects.update(criticality="low")
    lifecycle.retire(approved, by=approved.created_by, reason="Replaced")
    url = f'/api/v1/search?q="{approved.purpose[:30].rpartition(" ")[0]}"'
    row = acts.withhold(approved.purpose, reason=REASON, by=ada)
    assert SLUG not in read_answer(sign_in(ada).get(url))
    rechecks.request([approved.pk])
    assert rechecks.recheck() == 1
    assert SLUG not in read_answer(sign_in(ada).get(url))
    acts.reverse(row, reason="Harmless", by=ada)
    assert SLUG in read_answer(sign_in(ada).get(url))


@pytest.mark.slow
def test_only_an_auditor_opens_the_original_and_that_is_logged(withheld, audrey, ada):
    url, client = f"/account/originals/{withheld.pk}/", sign_in(audrey)
    assert sign_in(ada).post(url).status_code == 403
    assert WORD not in read_answer(client.get(f"/withheld/{withheld.pk}/"))
    assert NAME in text(client.post(url, follow=True))
    assert Event.objects.get(kind="withholding.opened").actor == audrey
    answer = read_answer(client.get(f"{BASE}/design/?revision=1.0"))
    assert WORD in answer and HOST not in answer


@pytest.mark.long("document")
def test_signatures_and_the_log_verify(withheld, mallory):
    client = sign_in(mallory)
    assert client.get(f"/api/v1/verify/{Review.objects.earliest('pk').content_hash}").json()["genuine"]
    assert "The hashes show no change" in text(client.get(f"/trail/verify/?chain={SLUG}"))


@pytest.mark.long("document")
def test_a_roll_back_warns_and_serves_the_original(withheld, zoe, ada):
    environment = Environment.objects.get(slug="production")
    number = Integration.objects.get().releases.filter(environment=environment).earliest("number").number
    url, client = f"{BASE}/live/roll-back/?environment=production&to={number}", sign_in(zoe)
    page = client.get(url)
    assert "This version contains withheld text" in text(page)
    assert "withheld" in client.post(url, form(page, "roll-back") | {"reason": "Outage"})["Registry-Warning"]
    system = System.objects.get(slug="order-service")
    _, token = tokens.issue_service(name="pod", system=system, environment=environment, by=ada)
    settings = client.get(f"/api/v1/settings/{SLUG}", headers={"Authorization": f"Bearer {token}"})
    assert HOST in settings.text and "withheld" not in settings.text


@pytest.mark.long("document")
def test_waiting_mails_are_masked(withheld):
    OutboxMessage.objects.update(next_attempt_at=timezone.now(), attempts=1)
    outbox.deliver()
    bodies = " ".join(str(message.body) for message in mail.outbox)
    assert REASON in bodies and WORD not in bodies.lower()


@pytest.mark.long("document")
def test_evidence_names_what_it_cannot_prove(withheld, mallory, tmp_path, capsys):
    response = sign_in(mallory).get(f"{BASE}/evidence/?review={Review.objects.earliest('pk').pk}")
    assert WORD not in read_answer(response)
    zipfile.ZipFile(io.BytesIO(response.content)).extractall(tmp_path)
    [folder] = tmp_path.iterdir()

    status, report = check.main([str(folder)]), capsys.readouterr().out

    assert status == 0, report
    assert "that the section overview is the signed one" in report and "section sla" not in report
    assert REASON in report and "Incomplete" in report and "Unchanged since" not in report
    (folder / "withheld.json").write_text("{}")
    assert check.main([str(folder)]) == 1


@pytest.mark.parametrize("secret", [NAME, 'say "a/b" & c\\d', "two\nlines", "Иван Петров", "山田太郎"])
@pytest.mark.parametrize("encode", [str, json.dumps, html.escape, partial(quote, safe="")])
def test_usual_escapes_are_recognized(secret, encode):
    withheld_text = WithheldText(secret, 7, "Ada", "Why: <not>")
    stored = json.dumps({"example": encode(secret)}, ensure_ascii=False)
    assert any(clue in stored.lower() for clue in withheld_text.clues)
    masked = json.loads(mask_column("data", stored, withheld_text))
    assert masked["example"].strip('"') == "(withheld-text-7 by Ada - Why not)"


@pytest.mark.long("document")
def test_the_roll_back_of_a_change_set_warns(withheld, ann, zoe):
    review = Review.objects.latest("pk")
    change_set = baker.make(ChangeSet, title="Correct", created_by=ann, author=ann, submitted_at=timezone.now())
    change_set.entries.create(integration=review.integration, review=review, summary=asdict(Summary()))
    page = sign_in(zoe).get(f"/change-sets/{change_set.pk}/roll-back/?environment=production")
    assert "This version contains withheld text" in text(page)


@pytest.mark.parametrize("encode", [str, json.dumps, html.escape, partial(quote, safe="")])
def test_typographic_signs_are_recognized(encode):
    plain, typographic = "Renée O'Made-Up", "Renée O\u2019Made\u2011Up"
    assert WithheldText(plain).is_in(encode(typographic))
    assert WithheldText(typographic).is_in(encode(plain))


@pytest.mark.long("document")
def test_a_streamed_export_is_masked(withheld, ada):
    response = sign_in(ada).get("/trail/export.json")
    answer = read_answer(response)
    assert response.streaming and WORD not in answer and "withheld-text-" in answer
