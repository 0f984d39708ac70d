"""A limit for queries fails for too many, for a growing number, and for one query for each row."""

import pytest

from registry.models import Team
from tests.queries import QueryLimit

pytestmark = pytest.mark.django_db


def look_up_teams(count):
    for number in range(count):
        Team.objects.filter(slug=f"team-{number}").exists()


def test_block_above_the_limit_fails():
    with pytest.raises(AssertionError, match="2 queries, but the limit is 1"), QueryLimit(1):
        look_up_teams(2)


def test_growth_below_the_limit_fails():
    limit = QueryLimit(10)
    for _ in range(2):
        with limit:
            look_up_teams(1)
    with pytest.raises(AssertionError, match="grew from 1 to 2"), limit:
        look_up_teams(2)


def test_query_for_each_row_fails():
    with pytest.raises(AssertionError, match="ran for 3 values"), QueryLimit(10):
        look_up_teams(3)
