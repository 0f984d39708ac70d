"""A document about several integrations becomes one draft for each selected heading."""

import pytest

from registry.importing.plans import MAX_PARTS
from registry.models import Integration, Revision
from tests.console.browsing import sign_in, text

from .previews import resubmit, upload_file

TOO_MANY = [f"Feed {number}" for number in range(MAX_PARTS + 1)]
DOCUMENT = "# Feeds\n\n## Orders\n\nBy night.\n\n### Returns\n\nWeekly.\n\n" + "".join(
    f"## {heading}\n\nAbout {heading}.\n\n" for heading in TOO_MANY
)


def split(person, headings):
    browser = sign_in(person)
    return resubmit(browser, upload_file(browser, DOCUMENT, "feeds.md"), only=headings, split="1", create="1")


@pytest.mark.long("importing")
def test_each_heading_becomes_a_draft_without_the_others_text(catalog, ann):
    assert split(ann, ["Orders", "Feed 1"]).status_code == 302
    drafts = {draft.integration.name: str(draft.document) for draft in Revision.objects.all()}
    assert {name: "By night." in document for name, document in drafts.items()} == {"Orders": True, "Feed 1": False}


@pytest.mark.parametrize(
    ("headings", "refusal"), [(TOO_MANY, "Import them in several steps"), (["Orders", "Returns"], "is part of Orders")]
)
def test_too_many_or_nested_headings_are_refused(catalog, ann, headings, refusal):
    assert refusal in text(split(ann, headings))
    assert not Integration.objects.exists()
