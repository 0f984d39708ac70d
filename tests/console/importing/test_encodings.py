"""A sheet or a folder of documents in a Windows encoding gives the names that its author wrote."""

import pytest
from django.core.files.uploadedfile import SimpleUploadedFile

from registry.models import Integration, System
from tests.console.browsing import form, sign_in, text
from tests.console.marks import select

from .previews import NEW, upload_file

NAMES = {"cp1252": "Système", "cp1250": "Účetnictví", "cp1251": "Бухгалтерия"}


def resubmit(browser, page, **fields):
    sent = form(page) | form(page, "documents") | form(page, "assignments") | fields
    return browser.post(page.request["PATH_INFO"], sent)


@pytest.mark.long("importing")
@pytest.mark.parametrize(("encoding", "name"), NAMES.items())
def test_a_sheet_is_read_in_the_chosen_encoding(catalog, ann, encoding, name):
    browser = sign_in(ann)
    page = upload_file(browser, f"Consumer,Provider,Protocol\nTill,{name},REST\n".encode(encoding), "list.csv")
    assert select(page, f"#encoding option[value={encoding}]")[0].text.strip().startswith(name)

    assert resubmit(browser, page, encoding=encoding).status_code == 302

    assert System.objects.filter(name=name).exists()


def test_another_encoding_reads_the_proposed_name_again(catalog, ann):
    browser = sign_in(ann)
    page = upload_file(browser, "# Système\n\nIt books.".encode("cp1252"), "page.md")
    page = resubmit(browser, page, encoding="cp1251", refresh="1")
    assert form(page)["name"] == "Systиme"

    assert resubmit(browser, page, encoding="cp1252", create="1").status_code == 302

    assert Integration.objects.get().name == "Système"


@pytest.mark.long("importing")
def test_another_encoding_reads_the_names_of_many_documents_again(catalog, ann):
    browser = sign_in(ann)
    files = [SimpleUploadedFile(f"{n}.md", f"# Système {n}\n\nIt books.".encode("cp1252")) for n in "ab"]
    page = browser.post(NEW, {"text": "", "file": files, "consumer": "Till", "provider": "Yard"}, follow=True)
    page = resubmit(browser, page, encoding="cp1251", **{"name-1": "Typed"})
    assert select(page, "[name=name-0]")[0]["value"] == "Systиme a"

    page = resubmit(browser, page, encoding="cp1252", create="1")
    assert "The names were read again" in text(page) and not Integration.objects.exists()
    assert resubmit(browser, page, create="1", team="checkout").status_code == 302

    assert sorted(Integration.objects.values_list("name", flat=True)) == ["Système a", "Typed"]
