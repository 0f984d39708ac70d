"""A printed version says what was signed, also after a system or a team has been renamed."""

import io

import docx
import pytest

from registry.models import System, Team
from tests.console.browsing import sign_in
from tests.console.document.blocks import SLUG

pytestmark = pytest.mark.slow


def read_word_file(person):
    content = sign_in(person).get(f"/integrations/{SLUG}/exports/docx/").content
    return "".join(docx.Document(io.BytesIO(content)).element.body.xpath(".//w:t/text()"))


@pytest.mark.long("document")
def test_a_new_name_comes_with_the_one_that_was_signed(approved, ann):
    before = read_word_file(ann)
    System.objects.filter(slug="payment-service").update(name="Azure Blob")
    Team.objects.filter(slug="checkout").update(name="Basket")

    after = read_word_file(ann)

    assert "Payment Service" in before and "“payment-service”" not in before
    assert "The signed record has Azure Blob as “payment-service” and Basket as “checkout”." in after
