"""Every value takes a comment and a suggested value, in a draft and in a review."""

import pytest

from registry.document.blocks.listing import build_tree
from registry.models import Comment, Thread
from registry.review import reviews, submitting, threads
from tests.console import browsing
from tests.console.browsing import form, sign_in, text
from tests.console.document.blocks import DESIGN, SCRIPT, Window, load_revision, parse, read_text

pytestmark = pytest.mark.slow
BASE = "/integrations/orders-to-payments"
REVIEW, THREADS = f"{BASE}/review/", f"{BASE}/threads/"
CONTRACT = "contracts[payments-api]"
TIMEOUT = f"{CONTRACT}.policy.timeouts.read_ms"


@pytest.fixture
def comment_on(review, cora):
    """`comment_on(path)` opens a thread on a version that was returned to its author."""
    reviews.request_changes(review, by=cora, comment="See my comments.")
    return lambda path, by=cora: threads.open_thread(review.revision, path=path, text="Why this?", by=by)


def send_comment(client, pointer, page="design", **typed):
    html = parse(client.get(f"{DESIGN}comment/", {"on": pointer, "page": page}, headers=SCRIPT).json()["form"])
    for first_option in html.select("select option:first-child"):
        first_option["selected"] = ""
    fields = browsing.read_fragment_form(html.form.decode_contents())
    return client.post(html.form["action"], fields | typed, headers=SCRIPT)


def iter_stated_values(node):
    if node.is_value and node.is_stated:
        yield node
    for child in node:
        yield from iter_stated_values(child)


@pytest.mark.long("document")
@pytest.mark.parametrize("page", ["design", "review"])
def test_each_value_takes_a_comment_that_stands_in_its_block(draft, ann, cora, page):
    if page == "review":
        submitting.submit(draft, by=ann, if_match=draft.etag, change_note="First.")
    client = sign_in(cora)
    nodes = {node.pattern: node for node in iter_stated_values(build_tree(draft.record))}.values()
    anchors = {node: send_comment(client, node.pointer, page, text="Why?").json()["anchor"] for node in nodes}
    assert TIMEOUT in Thread.objects.values_list("path", flat=True)
    assert set(Comment.objects.values_list("thread__path", "proposes")) == {(node.pointer, False) for node in nodes}
    html = parse(client.get(f"{BASE}/{page}/").content)
    for node, anchor in anchors.items():
        assert html.find(id=anchor).find_parent(id=f"block-{node.find_block().address}"), node.pointer


@pytest.mark.long("document")
def test_the_request_for_changes_is_on_top(comment_on, ann):
    request = read_text(parse(sign_in(ann).get(DESIGN).content).find(id="returned"))
    assert "Cora Cole requested changes" in request
    assert "See my comments." in request


@pytest.mark.long("document")
@pytest.mark.parametrize("url", [DESIGN, REVIEW])
def test_each_open_comment_is_shown_once_and_counted(comment_on, ann, cora, url):
    paths = (
        "",
        "sla",
        "attachments",
        "contracts",
        "events",
        "saga.orchestrator",
        CONTRACT,
        f"{CONTRACT}.definition.proto",
    )
    path_by_anchor = {f"thread-{comment_on(path).pk}": path for path in paths}
    threads.resolve(comment_on("sla"), by=cora)
    page = parse(sign_in(ann).get(url).content)
    assert sorted(path_by_anchor[thread["id"]] for thread in page.select(".thread[open]")) == sorted(paths)
    assert "8 open points" in read_text(page.find(id="discussion"))


def test_a_script_gets_the_comments_of_one_block_without_the_page(review, cora):
    client = sign_in(cora)
    send_comment(client, "overview.purpose", "review", text="Whose money?")
    response = send_comment(client, TIMEOUT, "review", text="Too long.")
    answer = response.json()
    assert [read_text(comment) for comment in parse(answer["threads"]).select(".free-text")] == ["Too long."]
    assert "2 open points" in answer["open_points"]
    assert not {"base.html", "document/content.html"} & {template.name for template in response.templates}


def test_a_comment_is_markdown_and_otherwise_text(draft, cora):
    client = sign_in(cora)
    hostile = (
        "<script>alert(1)</script> <img src=x onerror=alert(1)> [a](javascript:alert(1)) ![b](https://b.example/b.png)"
    )
    answer = send_comment(
        client, "overview.purpose", text=f"**Why** `a<b`? List<b> <!-- c --> {hostile}", value=hostile
    ).json()
    for html in (
        parse(answer["threads"] + answer["open_points"]),
        parse(client.get(DESIGN).content).find(id="document"),
    ):
        comment = html.select_one(".comment .free-text")
        assert (comment.strong.text, comment.code.text) == ("Why", "a<b")
        assert "List<b> <!-- c --> <script>alert(1)</script>" in comment.text
        assert not html.select("script, [src], [onerror], [href^=javascript]")


@pytest.mark.long("document")
@pytest.mark.parametrize(
    ("pointer", "typed", "stored", "words"),
    [
        (TIMEOUT, "1.5 s", 1_500, "1.5 s"),
        ("sla.rto", "4h", "PT4H", "4 h"),
        ("overview.criticality", "High", "high", "High"),
        (f"{CONTRACT}.policy.retry.retry_on_network_errors", "No", False, "No"),
        (f"{CONTRACT}.consumer", "Payment Service", "payment-service", "Payment Service"),
        ("overview.project", "", None, "Checkout renewal"),
    ],
)
def test_a_suggestion_is_typed_in_the_documents_words_and_applied_with_one_click(
    draft, ann, cora, pointer, typed, stored, words
):
    answer = send_comment(sign_in(cora), pointer, value=typed).json()
    assert words in read_text(parse(answer["threads"]).select_one(".suggestion"))
    assert "Apply" not in answer["threads"]
    client = sign_in(ann)
    apply_form = parse(client.get(DESIGN).content).find("button", string="Apply").find_parent("form")
    assert (
        client.post(apply_form["action"], {"page": "design", "take": "1"})["Location"] == f"{DESIGN}#{answer['anchor']}"
    )
    assert build_tree(load_revision().record).find_nearest(pointer).stored == stored
    assert Thread.objects.get().is_resolved


def test_a_script_is_told_why_a_suggestion_is_refused(draft, cora):
    response = send_comment(sign_in(cora), f"{CONTRACT}.consumer", text="This one.", value="Ledger")
    assert (response.status_code, Thread.objects.count()) == (400, 0)
    assert "“Ledger” is not in the catalog" in response.json()["message"]


@pytest.mark.long("document")
def test_a_plain_reply_goes_back_to_its_thread(comment_on, ann):
    thread, client = comment_on(TIMEOUT), sign_in(ann)
    fields = form(client.get(DESIGN), f"reply-to-{thread.pk}") | {"text": "Lowered."}
    assert client.post(f"{THREADS}{thread.pk}/", fields)["Location"] == f"{DESIGN}#thread-{thread.pk}"
    assert thread.comments.get(by=ann).text == "Lowered."


def test_a_thread_is_resolved_only_by_those_who_may(comment_on, ann):
    own, foreign = comment_on(TIMEOUT, by=ann), comment_on(TIMEOUT)
    client = sign_in(ann)
    [button] = parse(client.get(DESIGN).content).select("[name=resolve]")
    assert button.find_parent(id=f"thread-{own.pk}")
    client.post(f"{THREADS}{own.pk}/", {"resolve": "1"})
    refusal = client.post(f"{THREADS}{foreign.pk}/", {"resolve": "1", "text": "Done."})
    assert "Only Cora Cole" in text(refusal)
    assert parse(refusal.content).textarea.text == "Done."
    assert Thread.objects.get(resolved_at=None) == foreign


@pytest.mark.long("document")
def test_a_suggestion_replaces_only_the_value_that_its_page_showed(draft, ann, cora):
    thread = threads.open_thread(draft, path="overview.project", text="", proposal="Suggested", by=cora)
    client = sign_in(ann)

    def read_form():
        form = parse(client.get(DESIGN).content).select_one(f"#thread-{thread.pk} form[action*=proposals]")
        return form["action"], {field["name"]: field["value"] for field in form.select("input")}

    url, old_fields = read_form()
    Window(sign_in(ann)).type("overview.project", "Typed meanwhile")
    assert "this value has changed meanwhile" in client.post(url, old_fields, follow=True).text
    assert load_revision().record.overview.project == "Typed meanwhile"
    client.post(*read_form())
    assert load_revision().record.overview.project == "Suggested"


def test_a_suggested_bare_number_has_the_unit_of_the_current_value(draft, cora):
    assert draft.record.contracts[0].policy.timeouts.read_ms % 1_000 == 0
    send_comment(sign_in(cora), TIMEOUT, value="3")
    assert Comment.objects.get().proposal == 3_000
