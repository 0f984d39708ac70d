import pytest

from registry.catalog import entries
from tests import sample_data


@pytest.fixture
def kim(catalog, ada):
    """The lead of the team that owns the system zebra, whose name is nothing like its slug."""
    lead = sample_data.create_person("kim", "Kim Lead")
    team = entries.save_team(slug="stripes", name="Stripes", contact="stripes@example.com", leads=[lead], by=ada)
    entries.save_system(slug="zebra", name="Marked Kitchen", team=team, by=ada)
    return lead
