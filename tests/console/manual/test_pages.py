"""The registry serves its manual to everyone, and no link in it is dead."""

import fnmatch
import re
from collections import Counter
from urllib.parse import urljoin, urlsplit

import pytest
from django.test import Client

from console.manual import files, pages
from server.places import PROJECT
from tests.console.browsing import text
from tests.console.manual.parsing import Document


@pytest.fixture
def render(settings, tmp_path):
    """Render Markdown as if it were a page in docs/start."""

    def render_markdown(markdown):
        files.find_url(files.CONTENTS)
        settings.PROJECT = tmp_path
        (tmp_path / "docs/start").mkdir(parents=True)
        (tmp_path / "docs/start/page.md").write_text(markdown)
        return pages.render_page.__wrapped__("docs/start/page.md").html

    return render_markdown


@pytest.mark.long("authoring")
def test_every_page_is_reached_from_the_contents_and_no_link_is_dead(client, ann):
    client.force_login(ann)
    documents, links, waiting = {}, set[tuple[str, str, str]](), {"/manual/"}
    while waiting:
        url = waiting.pop()
        response = client.get(url)
        assert response.status_code == 200, [source for source, path, _ in links if path == url]
        is_page = response["Content-Type"].startswith("text/html")
        documents[url] = Document(response.text if is_page else "")
        for target in (urlsplit(urljoin(url, target)) for target in documents[url].targets):
            if not target.netloc and target.path.startswith("/manual/"):
                links.add((url, target.path, target.fragment))
        waiting = {path for _, path, _ in links} - set(documents)

    assert [(url, path, anchor) for url, path, anchor in links if anchor and anchor not in documents[path].ids] == []
    for url, document in documents.items():
        assert [name for name, count in Counter(document.ids).items() if count > 1] == [], url
        assert document.inline_styles == [], url
    unreached = {path for path in files.list_pages().values() if files.find_url(path) not in documents}
    assert unreached <= {"SECURITY.md"}


def test_a_page_needs_no_account_and_no_database(client):
    response = client.get("/manual/operate/troubleshooting/")
    assert '<h2 id="signing-in-and-signing">' in response.text
    assert '<a href="/manual/operate/troubleshooting/" aria-current="page">Troubleshoot</a>' in response.text


@pytest.mark.parametrize(
    ("url", "path", "content_type"),
    [
        ("/manual/images/map.png", "docs/images/map.png", "image/png"),
        ("/manual/images/concepts.svg", "docs/images/concepts.svg", "image/svg+xml"),
        ("/manual/examples/gitlab-ci.yml", "docs/examples/gitlab-ci.yml", "text/plain; charset=utf-8"),
    ],
)
def test_pictures_and_examples_are_sent_unchanged(client, url, path, content_type):
    response = client.get(url)
    assert (response["Content-Type"], response.content) == (content_type, (PROJECT / path).read_bytes())


@pytest.mark.parametrize("url", ["/manual/start/concepts", "/manual/start/concepts.md"])
def test_other_spellings_lead_to_the_page(client, url):
    assert client.get(url)["Location"] == "/manual/start/concepts/"


@pytest.mark.parametrize(
    "address",
    ["nothing/", "start/", "../pyproject.toml", "images/../../manage.py", "%2e%2e/CONTRIBUTING/", "a%00/", "/docs/"],
)
def test_only_listed_files_are_served(client, address):
    response = client.get(f"/manual/{address}")
    assert response.status_code == 404
    assert "The manual has no page at this address." in response.text


def test_anchors_are_those_of_github(render):
    headings = ["1. Read `max_retries`", "If you can't sign in", "Node.js & Café", "[Limits](demo.md)", "Limits"]
    html = render("\n".join(f"## {heading}" for heading in headings))
    assert Document(html).ids == ["1-read-max_retries", "if-you-cant-sign-in", "nodejs--café", "limits", "limits-1"]


@pytest.mark.parametrize(
    ("markdown", "html"),
    [
        ("[a](../design/write.md#keys)", '<a href="/manual/design/write/#keys">a</a>'),
        ("[a](../../sdk/java/README.md)", '<a href="/manual/sdk/java/">a</a>'),
        ("[a](https://docs.pact.io/a.md)", '<a href="https://docs.pact.io/a.md">a</a>'),
        ("[a](../../bench/README.md#x) b", "a (<code>bench/README.md</code> in the source code) b"),
        ("[`Makefile`](../../Makefile)", "<code>Makefile</code> (in the source code)"),
        ("<!-- a mark -->\n<b>a</b>", "&lt;b&gt;a&lt;/b&gt;"),
    ],
)
def test_links_lead_to_served_files_or_become_text(render, markdown, html):
    assert render(markdown) == f"<p>{html}</p>\n"


def test_the_image_has_every_file_of_the_manual():
    patterns = re.findall(r"^!(.+)$", (PROJECT / ".dockerignore").read_text(), re.MULTILINE)
    copied_names = " ".join(re.findall(r"^COPY (?!--)(.+) \S+$", (PROJECT / "Dockerfile").read_text(), re.MULTILINE))
    for path in (*files.list_pages().values(), *files.list_attachments().values()):
        folder = path.partition("/")[0]
        assert folder in copied_names.split(), path
        assert folder in patterns or any(fnmatch.fnmatch(path, pattern) for pattern in patterns), path


@pytest.mark.slow
@pytest.mark.parametrize(
    ("words", "first_url"),
    [
        ("rotate TOKEN", "/manual/administer/tokens/#rotate-a-token"),
        ("kafka", "/manual/connect/brokers/#kafka"),
        ("OUTGOING_CA_FILE proxy", "/manual/operate/processes/#use-a-proxy-or-a-private-ca"),
    ],
)
def test_search_puts_the_section_about_the_words_first(words, first_url):
    page = Client().get("/manual/search/", {"words": words}).text
    assert Document(page.partition('class="manual-matches"')[2]).targets[0] == first_url


@pytest.mark.slow
@pytest.mark.parametrize("words", ["kafka zebra", "<b>zebra", "\x00(", "z" * 5000])
def test_search_says_when_nothing_matches(client, words):
    response = client.get("/manual/search/", {"words": words})
    assert "No section has all the words" in text(response)
    assert "<b>" not in response.text
