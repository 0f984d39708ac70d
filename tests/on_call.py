"""A fixture for the tests of dead letters, in which ops is on call."""

from registry.models import Person
from tests import sample_data
from tests.states import shared_fixture


@shared_fixture
def ops_on_call(ops: Person) -> Person:
    ops.groups.add(sample_data.get_group("on-call"))
    return ops
