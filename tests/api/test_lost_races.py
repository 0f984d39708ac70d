"""A request whose subject is deleted between its first look and its lock gets 409."""

import pytest
from django.db import IntegrityError, connection, transaction
from django.urls import reverse

from registry.authoring import corrections
from registry.models import Integration, Revision, locks
from registry.support import lost_races
from registry.support.errors import Conflict
from tests.console.browsing import sign_in, text


@pytest.fixture
def rival(draft, ann, monkeypatch):
    """Deletes the integration just before the next request locks it."""
    lock = locks.lock_integration

    def delete_and_lock(key):
        monkeypatch.setattr(locks, "lock_integration", lock)
        corrections.delete(Integration.objects.get(pk=key), by=ann)
        return lock(key)

    monkeypatch.setattr(locks, "lock_integration", delete_and_lock)


def test_submitting_through_the_api(draft, ann, client_for, rival):
    address = reverse("api-submit", args=[draft.integration.slug, draft.version])
    body, headers = {"change_note": "First"}, {"If-Match": f'"{draft.etag}"'}
    response = client_for(ann).post(address, body, content_type="application/json", headers=headers)
    assert (response.status_code, "deleted or changed" in response.json()["detail"]) == (409, True)


def test_retiring_in_the_console(draft, ann, rival):
    response = sign_in(ann).post(reverse("retire", args=[draft.integration.slug]), {"reason": "Replaced."})
    assert (response.status_code, "deleted or changed in the meantime" in text(response)) == (409, True)


def test_a_write_that_the_database_notices(draft, ann):
    corrections.delete(Integration.objects.get(), by=ann)
    with pytest.raises(Revision.NotUpdated) as update, transaction.atomic():
        draft.save(update_fields=["number"])
    with pytest.raises(IntegrityError) as insertion, transaction.atomic():  # noqa: PT012 - the key is checked later
        draft.save(force_insert=True)
        connection.check_constraints()
    assert [type(lost_races.explain(raised.value)) for raised in (update, insertion)] == [Conflict, Conflict]


def test_an_empty_relation_stays_a_fault():
    with pytest.raises(Integration.DoesNotExist) as raised:
        _ = Revision().integration
    assert lost_races.explain(raised.value) is raised.value
