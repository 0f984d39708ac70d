"""From a folder or a source to the reference page, and from a sheet to a landscape."""

import pytest

from registry.models import Description, FollowedSource, Integration, Review, System, Upload
from tests.console.browsing import form, sign_in, text
from tests.queries import QueryLimit
from tests.registry.importers.samples import PAYMENTS, SHEET, edit_payments

HOME = "/integrations/orders-to-payments"
API = f"{HOME}/descriptions/payments-api/"


def upload(client, url, files):
    """Django's test client removes the folders from file names, unlike a browser."""
    parts = [
        f'Content-Disposition: form-data; name="file"; filename="{path}"\r\n\r\n{content}'
        for path, content in files.items()
    ]
    body = "".join(f"--edge\r\n{part}\r\n" for part in parts) + "--edge--\r\n"
    return client.post(url, body.encode(), content_type="multipart/form-data; boundary=edge")


@pytest.mark.slow
def test_uploaded_folder_becomes_a_searchable_reference_and_downloads_unchanged(integration, ann, mallory):
    client = sign_in(ann)
    preview = upload(client, f"{HOME}/import/", PAYMENTS).url
    assert "dryRun" in text(client.get(f"/imports/{Upload.objects.get().pk}/source/?file=api/paths/payments.yaml"))
    client.post(preview, form(client.get(preview)) | {"create": "1"})
    assert "3 files" in text(client.get(f"{HOME}/design/"))
    with QueryLimit(10):
        assert "<strong>money</strong> &lt;script&gt;" in client.get(API).text
    for query, names in (
        ("q=DRYRUN+reserve", ["POST /payments"]),
        ("q=größe", ["Cents"]),
        ("entry=Payment", ["Payment"]),
        ("q=%00", []),
    ):
        assert [row.name for row in client.get(f"{API}?{query}").context["page"].rows] == names
    for path, content in PAYMENTS.items():
        with QueryLimit(10):
            assert client.get(f"{API}file/?file={path}").getvalue() == content.encode()
    assert client.get(f"{API}file/?file=other").status_code == 404
    assert sign_in(mallory).post(f"{API}remove/").status_code == 403
    with QueryLimit(25):
        client.post(f"{API}remove/")
    assert client.get(API).status_code == 404


def test_a_broken_file_of_a_folder_is_shown_and_nothing_is_kept(integration, ann):
    page = upload(sign_in(ann), f"{HOME}/import/", edit_payments("  type: object", "\ttype: object"))
    assert "api/schemas.yaml line 2" in text(page) and "<mark>\ttype: object</mark>" in page.text
    assert not Upload.objects.exists()


@pytest.mark.long("importing")
def test_followed_source_creates_a_draft_ready_to_submit(approved, ann, file_host):
    client, form_data = (
        sign_in(ann),
        {"url": f"{file_host.url}/api/openapi.yaml", "schedule": "daily", "credential": "s3cret"},
    )
    with QueryLimit(10):
        client.get(f"{HOME}/sources/new/")
    response = client.post(f"{HOME}/sources/new/", form_data)
    assert "was not found (404)" in text(response) and "s3cret" not in response.text
    assert not Description.objects.exists()
    file_host.publish(PAYMENTS)
    page = client.post(f"{HOME}/sources/new/", form_data, follow=True)
    assert "Reserve an amount" in text(page)
    client.post(f"{HOME}/submit/", form(page, "submit-now"))
    assert Review.objects.open().get().version == "1.1"
    key = FollowedSource.objects.get().pk
    with QueryLimit(15):
        client.post(f"{HOME}/sources/{key}/unfollow/")
    assert not FollowedSource.objects.exists()


@pytest.mark.long("importing")
@pytest.mark.usefixtures("catalog")
def test_administrator_and_architect_each_import_their_part_of_a_sheet(ada, ann):
    for person, counts in ((ada, (4, 0)), (ann, (2, 2)), (ann, (0, 2))):
        client = sign_in(person)
        preview = upload(client, "/landscape/import/", {"list.csv": SHEET}).url
        plan = client.get(preview).context["plan"]
        client.post(preview)
        assert (plan.count, Integration.objects.count()) == counts
    with QueryLimit(18):
        client.get(preview)
    assert System.objects.filter(slug="ledger", team__name="Finance").exists()
    assert "Büro Köln" in text(client.get("/landscape/"))
    with QueryLimit(15):
        assert client.post("/landscape/import/", {"text": "Consumer,Provider"}).status_code == 400
