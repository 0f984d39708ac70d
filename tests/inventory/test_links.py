"""The links of imported pages survive. The judge follows each link of the drawn records."""

from urllib.parse import urldefrag, urljoin

import pytest
from bs4 import BeautifulSoup

from registry.importers.reading import archives
from registry.models import Integration
from tests.console.browsing import sign_in, text
from tests.console.importing.document_table import press, upload
from tests.inventory.sheet import import_rows, load_documents

pytestmark = [pytest.mark.usefixtures("catalog"), pytest.mark.long("importing")]
KEYS = """# Keys of IF-7

See [escaped](Wallet%20sync.md), [bracketed](<Wallet sync.md#limits>), <a href="sub/ledger.html">html</a>,
[bare](Wallet%20sync), [defined][1], [own](#2-the-steps), [deep](#größe--menge), [named](#here)
and [self](keys.md#2-the-steps).

[1]: ./sub/ledger.html

## 2. The steps

![plain](https://example.com/a.png) <img width="9" alt="a > b" src='https://example.com/b.png?x=1&amp;y=2'>

<p align="center"><IMG SRC="https://example.com/c.png"></p>

#### Größe & Menge

<a name="here"></a>Words. Write `[code](Wallet%20sync.md)` for a link.
"""
WALLETS = "# Wallets\n\nGo [back](keys.md#2-the-steps) or [on](sub/ledger.html).\n\n## Limits\n\nNone."
LEDGER = '<html><h1>Ledger</h1><p>Go <a href="../keys.md">up</a> now.</p></html>'
FILES = [("keys.md", KEYS.encode()), ("Wallet sync.md", WALLETS.encode()), ("sub/ledger.html", LEDGER.encode())]
WIKI = archives.pack(FILES)
ENDS = {
    "escaped": ("wallets", ""),
    "bracketed": ("wallets", "Limits"),
    "html": ("ledger", ""),
    "bare": ("wallets", ""),
    "defined": ("ledger", ""),
    "own": ("if-7", "The steps"),
    "deep": ("if-7", "Größe & Menge"),
    "named": ("if-7", "Words."),
    "self": ("if-7", "The steps"),
    "back": ("if-7", "The steps"),
    "on": ("ledger", ""),
    "up": ("if-7", ""),
}
PICTURES = {
    "[Picture: plain]": "https://example.com/a.png",
    "[Picture: a > b]": "https://example.com/b.png?x=1&y=2",
    "[Picture: https://example.com/c.png]": "https://example.com/c.png",
}


def list_wrong_links(browser):
    links = {}
    for slug in ("if-7", "wallets", "ledger"):
        url = f"/integrations/{slug}/design/"
        for link in BeautifulSoup(browser.get(url).content, "lxml").select(".free-text a[href]"):
            links[link.text] = urljoin(url, str(link["href"]))
    wrong = [label for label, url in PICTURES.items() if links.get(label) != url]
    for label, (slug, words) in ENDS.items():
        path, fragment = urldefrag(links.get(label, ""))
        if path != f"/integrations/{slug}/design/":
            wrong.append(label)
        elif words:
            page = BeautifulSoup(browser.get(path).content, "lxml")
            place = page.select_one(f'[id="{fragment}"], a[name="{fragment}"]')
            if not place or words not in (place.text or place.find_parents("p")[0].text):
                wrong.append(label)
    return wrong


@pytest.mark.parametrize("is_refused_first", [False, True])
def test_each_link_ends_where_it_did_in_the_wiki(ann, is_refused_first):
    import_rows(ann)
    browser = sign_in(ann)
    page = upload(browser, ("wiki.zip", WIKI))
    if is_refused_first:
        page = press(browser, page, **{"name-0": "Flow aaa"})
        assert "name is taken" in text(page) and "Wallet sync.md" in str(load_documents()["if-7"]["attachments"])
    press(browser, page, **{"name-0": "Wallets"})
    assert list_wrong_links(browser) == []
    documents = load_documents()
    assert not any(document.get("attachments") for document in documents.values())
    assert "`[code](Wallet%20sync.md)`" in str(documents["if-7"])


def test_the_same_pages_again_change_nothing(ann):
    import_rows(ann)
    browser = sign_in(ann)
    press(browser, upload(browser, ("wiki.zip", WIKI)))
    before = load_documents()
    page = upload(browser, ("again.zip", archives.pack([*FILES, ("logo.png", b"")])))
    # A title that is only a record's name is a question.
    page = press(browser, page, "update", **{"target-0": "wallets", "target-2": "ledger"})
    assert "The document differs" not in text(page)
    assert "3 filled drafts from again.zip" in text(press(browser, page))
    assert load_documents() == before and Integration.objects.count() == 19


@pytest.mark.parametrize("reference", ["/docs/b/README.md", "/docs/b", "../b/", "../b"])
def test_a_link_may_begin_at_the_root_or_name_a_folder(ann, reference):
    pages = [
        ("docs/a/README.md", f"# A of IF-7\n\nSee [b]({reference}).".encode()),
        ("docs/b/README.md", b"# IF-8\n\nB"),
    ]
    import_rows(ann)
    browser = sign_in(ann)
    press(browser, upload(browser, ("wiki.zip", archives.pack(pages))))
    assert "[b](/integrations/if-8/design/)" in str(load_documents()["if-7"])
