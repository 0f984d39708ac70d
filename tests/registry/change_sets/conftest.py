from tests.change_sets import steps
from tests.states import shared_fixture


@shared_fixture
def preview(approved, ann):
    """Ann's preview of a new URL for the only record."""
    return steps.start(ann)
