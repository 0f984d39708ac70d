import pytest

from tests import sample_data


@pytest.fixture
def audrey(restored_fixtures):
    return sample_data.create_person("audrey", "Audrey Auditor", group="auditors")
