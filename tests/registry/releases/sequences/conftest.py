import pytest

from tests.registry.releases.sequences.documents import build_document
from tests.registry.releases.sequences.installation import Installation
from tests.registry.releases.sequences.judge import Judge
from tests.registry.releases.sequences.steps import FIRST_DESIGN


@pytest.fixture
def design_document():
    return build_document(FIRST_DESIGN, 0)


@pytest.fixture
def installation(approved, catalog, ada, ann, zoe, sign, monkeypatch):
    return Installation(catalog, ada, ann, zoe, sign, monkeypatch)


@pytest.fixture
def judge(installation):
    return Judge(installation)
