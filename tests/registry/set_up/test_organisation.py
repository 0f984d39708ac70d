"""Who may set up and change the organisation, and which values are refused."""

from functools import partial

import pytest

from registry.catalog import entries
from registry.models import Environment, Organisation
from registry.set_up import organisation
from registry.support.errors import Conflict, Invalid, NotAllowed

pytestmark = pytest.mark.quick

set_up = partial(organisation.set_up, name="Acme", own_name="Ada Adams", environments=["Live"], review_mode="alone")


@pytest.mark.parametrize(
    "change",
    [
        set_up,
        partial(organisation.mark_keyword, "x-notes", is_documentation=True),
        partial(organisation.set_review_periods, {"high": 12}),
        partial(organisation.set_logo, None),
    ],
    ids=lambda change: change.func.__name__,
)
def test_only_administrators_change_the_organisation(ann, change):
    with pytest.raises(NotAllowed, match="Only administrators can change the organisation"):
        change(by=ann)


def test_the_address_of_another_account_is_refused_in_any_letter_case(ada, ann):
    with pytest.raises(Invalid, match="email: belongs to another account"):
        set_up(email=ann.email.upper(), by=ada)


def test_an_unknown_review_mode_is_refused(ada):
    with pytest.raises(Invalid, match="review_mode: is not a review mode"):
        set_up(review_mode="nobody", by=ada)


def test_a_registry_with_an_organisation_is_not_set_up_again(ada):
    organisation.change(name="First", by=ada)
    with pytest.raises(Conflict, match="already set up"):
        set_up(by=ada)
    assert Organisation.objects.get().name == "First"
    assert not Environment.objects.exists()


def test_a_registry_with_an_environment_is_not_set_up_again(ada):
    entries.save_environment(slug="test", name="Test", position=0, is_production=False, by=ada)
    with pytest.raises(Conflict, match="already set up"):
        set_up(by=ada)
    assert not Organisation.objects.exists()


@pytest.mark.parametrize(("criticality", "months"), [("high", 0), ("high", 121), ("urgent", 12)])
def test_a_review_period_needs_a_criticality_and_1_to_120_months(ada, criticality, months):
    with pytest.raises(Invalid, match=f"{criticality}: is not a valid period"):
        organisation.set_review_periods({criticality: months}, by=ada)


def test_the_logo_has_to_be_a_picture(ada):
    with pytest.raises(Invalid, match="The logo: is not a picture"):
        organisation.set_logo(("logo.txt", b"Acme"), by=ada)
