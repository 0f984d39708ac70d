"""A signer reads a first version as its document, inside the signing form."""

import re
from typing import Any

import pytest
from bs4 import BeautifulSoup

from registry.models import ChangeSet
from tests import sample_data
from tests.change_sets.chosen_drafts import add_draft, choose
from tests.change_sets.steps import open_page, send_preview
from tests.console.browsing import sign_in

pytestmark = [pytest.mark.usefixtures("catalog"), pytest.mark.long("review")]


def submit_two(author):
    for slug in ("one", "two"):
        note = {"title": "Fees", "section": "overview", "text": f"| Who | Fee |\n|---|---|\n| {slug} | ~~30~~ 40 |"}
        add_draft(slug, author, sample_data.build_document() | {"notes": [note]})
    choose(author, "one", "two")
    send_preview(author)


def test_a_fold_loads_its_document(ann, zoe):
    submit_two(ann)
    page: Any = BeautifulSoup(open_page(zoe).content, "lxml")
    assert "payments.example.com" not in page.text
    assert " › " not in page.select_one(".set-first").parent.text

    for slug, fold in zip(("one", "two"), page.select(".set-first details"), strict=True):
        assert fold.a["href"] == f"/integrations/{slug}/review/"
        response = sign_in(zoe).get(fold["hx-get"], headers={"HX-Request": "true"})
        document: Any = BeautifulSoup(response.content, "lxml").article
        assert "https://payments.example.com/v1" in document.text
        assert document.find("td", string=slug).find_next_sibling().select_one("s, del").text == "30"
        assert not document.select("form, [name], button:not([type=button]), a[href^='/']:not([target])")
        targets = re.findall(r'(?:href="#|url\(#|aria-labelledby=")([^")]+)', str(document))
        assert targets
        assert set(" ".join(targets).split()) <= {tag["id"] for tag in document.select("[id]")}
        fold.append(document)

    ids = [tag["id"] for tag in page.select("[id]")]
    assert len(ids) == len(set(ids))


def test_only_a_record_of_the_set_is_read(ann, zoe):
    submit_two(ann)
    add_draft("other", ann)
    for slug in ("other", "%00"):
        assert sign_in(zoe).get(f"/change-sets/{ChangeSet.objects.get().pk}/?read={slug}").status_code == 404


@pytest.mark.parametrize(("title", "note"), [("Drafts for review", "Moved in"), ("Wave 1", "Wave 1\n\nMoved in")])
def test_the_history_has_only_the_words_of_the_author(ann, title, note):
    draft = add_draft("one", ann)
    choose(ann, "one")
    send_preview(ann, title=title, reason="Moved in")
    draft.refresh_from_db()
    assert draft.change_note == note
