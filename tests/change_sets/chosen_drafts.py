"""Creates drafts, and chooses them in the list."""

from registry.authoring import integrations
from tests import sample_data
from tests.console.browsing import sign_in


def add_draft(slug, by, document=None):
    return integrations.create(name=slug, slug=slug, document=document or sample_data.build_document(), by=by).current


def choose(person, *slugs, **fields):
    return sign_in(person).post("/change-sets/drafts/", {"chosen": slugs, "query": ""} | fields, follow=True)
