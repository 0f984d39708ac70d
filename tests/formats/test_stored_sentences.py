"""States that older releases kept in sentences arrive in their columns."""

from importlib import import_module

from django.utils import timezone

from registry.models import Review, SignOff
from registry.review import reviews, submitting
from tests import database

FILL = import_module("registry.migrations.0104_states_as_columns").FILL


def fill_columns():
    with database.as_owner() as cursor:
        cursor.execute("SET CONSTRAINTS ALL IMMEDIATE")
        cursor.execute(FILL)


def test_only_a_signature_that_its_signer_took_back_is_withdrawn(review, sign, ann):
    sign(review, "author", "consumer_lead")
    SignOff.objects.filter(role="consumer_lead").update(
        voided_at=timezone.now(), void_reason="Signature withdrawn by Cora: Too early"
    )
    reviews.withdraw(review, by=ann, reason="Signature withdrawn by mistake")

    fill_columns()

    assert dict(SignOff.objects.values_list("role", "is_withdrawn")) == {"author": False, "consumer_lead": True}


def test_an_open_review_of_observed_calls_is_recognized(draft, ann):
    note = "Describes calls that already run, as they were observed."
    submitting.submit(draft, by=ann, if_match=draft.etag, change_note=note)
    assert not Review.objects.get().describes_observed_calls

    fill_columns()

    assert Review.objects.get().describes_observed_calls
