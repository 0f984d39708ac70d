"""People edit and delete their own comments."""

import io
import zipfile

import pytest
from model_bakery import baker

from registry.models import CommentVersion, Thread, Webhook
from registry.review import comment_versions, proposals, threads
from registry.review.evidence_files import check
from registry.support.errors import Conflict
from tests.console.browsing import form, sign_in, text
from tests.withholding.traces import MARK, find_tables, read_answer

BASE = "/integrations/orders-to-payments"
THREADS = f"/api/v1{BASE}/revisions/draft/threads"
PAGES = ("/", f"{BASE}/review/", f"{BASE}/design/", f"{BASE}/evidence/", "/trail/", "/trail/export.csv", THREADS)


@pytest.fixture
def comment(review, cora):
    baker.make(Webhook, kinds=["thread.opened"], created_by=cora)
    thread = threads.open_thread(review.revision, path="overview.purpose", text=MARK, proposal="Reworded", by=cora)
    return thread.comments.get()


@pytest.mark.slow
@pytest.mark.parametrize(("action", "label"), [("edit", "Edited"), ("delete", "Deleted")])
def test_only_auditors_read_the_earlier_text(comment, cora, ann, audrey, action, label, tmp_path):
    url, client = f"{BASE}/comments/{comment.pk}/", sign_in(ann)
    assert all(MARK in read_answer(client.get(page)) for page in PAGES)
    assert client.post(f"{url}{action}/", {"text": "Better"}).status_code == 403

    writer = sign_in(cora)
    fields = form(writer.get(f"{url}{action}/")) | {"text": "Better"}
    assert f"{label} by its writer" in text(writer.post(f"{url}{action}/", fields, follow=True))

    assert [page for page in (*PAGES, url) if MARK in read_answer(client.get(page))] == []
    assert find_tables(MARK) == {"comment", "event"}
    assert all(MARK in read_answer(sign_in(audrey).get(page)) for page in (url, "/trail/", f"{BASE}/evidence/"))
    assert not Thread.objects.get().is_resolved
    zipfile.ZipFile(io.BytesIO(client.get(f"{BASE}/evidence/").content)).extractall(tmp_path)
    assert check.main([str(next(tmp_path.iterdir()))]) == 0


def test_the_api_edits_and_deletes(comment, cora, ann):
    url, client = f"/api/v1{BASE}/comments/{comment.pk}", sign_in(cora)
    assert client.patch(url, {"text": "Better"}, "application/json").json()["comments"][0]["text"] == "Better"
    [deleted] = client.delete(url).json()["comments"]
    assert (deleted["deleted"], deleted["text"], deleted["proposal"]) == (True, "", None)
    assert client.delete(url).status_code == 409
    with pytest.raises(Conflict, match="no open proposal"):
        proposals.accept(comment, by=ann)


def test_versions_go_with_a_deleted_proposal(draft, ann):
    comment = threads.open_thread(draft, path="", text="First", by=ann).comments.get()
    comment_versions.edit(comment, text="Second", by=ann)
    client, url = sign_in(ann), f"{BASE}/discard/"
    client.post(url, form(client.get(url)))
    assert not CommentVersion.objects.exists()
