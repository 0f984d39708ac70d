"""Notes and attachments, from the editor to the signed evidence."""

import pytest
from django.core.files.uploadedfile import SimpleUploadedFile

from registry.authoring import attachments, integrations
from registry.design import attached_files
from registry.models import AttachedFile, Integration, Membership, Review
from registry.review.evidence_files import check
from registry.support import signing
from tests import sample_data, states
from tests.attached_files import PNG, PNG_DIGEST, SVG_WITH_SCRIPT, build_png
from tests.console.browsing import markup, sign_in, text
from tests.console.importing.imported import get_current_draft
from tests.console.importing.previews import resubmit, upload_file
from tests.drafts import save_section
from tests.registry.exporting.exported_text import extract_text
from tests.registry.importers.confluence_pages import EXPORTED_PAGE, STORED_PAGE
from tests.registry.importers.documents.sample_documents import AGREEMENT, build_word
from tests.registry.review.bundles import rewrite_checksums, unpack_bundle

PAGE = "/integrations/orders-to-payments/"
NOTE = {"title": "Scope", "section": "overview", "text": "Refunds are **excluded**. ![Flow](flow.png)"}


def attach(person, files):
    uploads = [SimpleUploadedFile(name, content) for name, content in files.items()]
    return sign_in(person).post(f"{PAGE}edit/attachments/new/", {"file": uploads}, follow=True)


def add_note(draft, by):
    draft.refresh_from_db()
    return save_section(draft, "notes", [NOTE], by=by, if_match=draft.etag)


@pytest.mark.long("authoring")
def test_a_note_shows_its_picture_in_the_document_and_the_review(draft, ann):
    assert "flow.png is attached" in text(attach(ann, {"flow.png": PNG}))
    states.submit(add_note(draft, ann), by=ann)
    browser = sign_in(ann)
    for page in (browser.get(f"{PAGE}design/"), browser.get(f"{PAGE}review/")):
        assert "<strong>excluded</strong>" in markup(page)
        assert f'<img src="/attachments/{PNG_DIGEST}/flow.png"' in markup(page)
        assert PNG_DIGEST not in text(page)
    assert PNG_DIGEST in browser.get(f"{PAGE}exports/markdown/").text
    assert PNG_DIGEST in extract_text("docx", browser.get(f"{PAGE}exports/docx/").content)


def test_search_finds_the_text_of_a_note(draft, ann):
    add_note(draft, ann)
    assert "Orders to payments" in text(sign_in(ann).get("/search/?q=refunds"))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("content", "media_type", "disposition"),
    [
        (PNG, "image/png", "inline"),
        (SVG_WITH_SCRIPT, "image/svg+xml", "attachment"),
        (b"<html><script>alert(1)</script>", "application/octet-stream", "attachment"),
    ],
    ids=["png", "svg", "html"],
)
def test_a_file_is_served_by_its_content_and_runs_nothing(draft, ann, content, media_type, disposition):
    attach(ann, {"file": content})
    response = sign_in(ann).get(f"/attachments/{attached_files.compute_digest(content)}/page.html")
    assert (response.content, response["Content-Type"]) == (content, media_type)
    assert response["Content-Disposition"].startswith(disposition)
    assert response["Content-Security-Policy"].startswith("sandbox; default-src 'none'")


@pytest.mark.parametrize(
    ("name", "content", "message"),
    [
        ("b.png", b"<html>", "is named like a picture"),
        ("b.txt", b"", "is empty"),
        ("b.txt", bytes(attached_files.MAX_SIZE + 1), "the limit is 10,000,000"),
    ],
    ids=["wrong name", "empty", "large"],
)
def test_one_refused_file_leaves_all_files_unsaved(draft, ann, name, content, message):
    assert message in text(attach(ann, {"a.png": PNG, name: content}))
    draft.refresh_from_db()
    assert (draft.record.attachments, AttachedFile.objects.count()) == ((), 0)


def test_a_replaced_file_changes_the_hash_of_the_record(draft, ann):
    hashes = set()
    for content in (PNG, build_png("red")):
        attach(ann, {"flow.png": content})
        draft.refresh_from_db()
        hashes.add(draft.content_hash)
    assert (len(hashes), len(draft.record.attachments)) == (2, 1)


@pytest.mark.long("authoring")
def test_the_evidence_contains_attachments_and_notices_a_replaced_one(draft, ann, sign, tmp_path):
    attach(ann, {"flow.png": PNG})
    sign(states.submit(add_note(draft, ann), by=ann))
    folder, keys = unpack_bundle(Review.objects.get(), tmp_path), list(signing.export_public_keys().values())
    [picture] = [path for path in folder.rglob("*") if path.is_file() and path.read_bytes() == PNG]
    assert check.BundleCheck(folder, keys).run()
    picture.write_bytes(build_png("red"))
    rewrite_checksums(folder)
    assert not check.BundleCheck(folder, keys).run()


def test_external_users_only_get_the_files_of_their_own_integrations(draft, ann, catalog):
    erik = sample_data.create_person("erik", "Erik Extern")
    erik.is_external = True
    erik.save()
    Membership.objects.create(person=erik, team=catalog.teams["checkout"])
    foreign = integrations.create(name="Payroll", slug="payroll", by=ann)
    [(_, foreign_file)] = attachments.attach(get_current_draft(foreign.slug), {"salaries.csv": b"a,b"}, by=ann)
    attach(ann, {"flow.png": PNG})
    responses = [sign_in(erik).get(f"/attachments/{digest}/a") for digest in (PNG_DIGEST, foreign_file.pk)]
    assert [response.status_code for response in responses] == [200, 404]


@pytest.mark.slow
def test_the_pictures_of_a_word_file_are_only_stored_when_the_import_is_confirmed(catalog, ann):
    browser = sign_in(ann)
    preview = upload_file(browser, build_word(), "agreement.docx")
    assert "Mapping" in text(preview)
    assert not AttachedFile.objects.exists()
    assert resubmit(browser, preview, create="1").status_code == 302
    [attachment] = get_current_draft("pharmacy-link").record.attachments
    assert attachment.sha256 == AttachedFile.objects.get().pk == PNG_DIGEST


def test_the_preview_names_what_the_conversion_lost(catalog, ann):
    preview = upload_file(sign_in(ann), b"<h1>Link</h1><p>Daily.</p><p hidden>Not on Sundays</p>", "link.html")
    assert "Hidden text is not imported: “Not on Sundays”" in text(preview)


def test_each_selected_heading_becomes_an_integration_with_the_shared_text(catalog, ann):
    browser = sign_in(ann)
    preview = upload_file(browser, AGREEMENT, "agreement.md")
    resubmit(browser, preview, create="1", split="1", only=["Lab results", "Invoices"])
    titles = {
        row.name: [note.title for note in get_current_draft(row.slug).record.notes][1:]
        for row in Integration.objects.all()
    }
    assert titles == {"Lab results": ["Scope", "Lab results"], "Invoices": ["Scope", "Invoices"]}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "content"), [("page.doc", EXPORTED_PAGE), ("page.xml", STORED_PAGE)], ids=["Word", "storage"]
)
def test_a_page_of_confluence_becomes_a_draft(catalog, ann, name, content):
    browser = sign_in(ann)
    resubmit(browser, upload_file(browser, content, name), slug="office", create="1")
    assert [note.text for note in get_current_draft("office").record.notes] == ["It is LIVE"]
