import pytest

from tests.releasing.documents import build_document
from tests.releasing.installation import Installation
from tests.releasing.judge import Judge
from tests.releasing.steps import FIRST_DESIGN


@pytest.fixture
def design_document():
    return build_document(FIRST_DESIGN, 0)


@pytest.fixture
def installation(approved, catalog, ada, ann, zoe, sign, monkeypatch):
    return Installation(catalog, ada, ann, zoe, sign, monkeypatch)


@pytest.fixture
def judge(installation):
    return Judge(installation)
