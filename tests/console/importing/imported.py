"""Files to import, and functions that read the imported records."""

from registry.models import Integration, Revision
from tests.registry.importers.documents.document_shapes import CONTRACT


def get_current_draft(slug: str) -> Revision:
    draft = Integration.objects.select_related("current").get(slug=slug).current
    assert draft is not None
    return draft


def load_draft(slug):
    return Integration.objects.get(slug=slug).current


def load_roles(slug):
    return {party.system: party.role for party in load_draft(slug).record.parties}


LIMITED = f"{CONTRACT}#### Timeouts\n\nRead timeout: 9s\n\nTotal timeout: 50s\n\nThe total is not agreed."
