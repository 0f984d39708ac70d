"""After a key rotation, old signatures remain valid, and the old key signs nothing new."""

from collections.abc import Callable
from typing import Any

import pytest
from django.core.management import CommandError, call_command
from django.test import Client

from registry.models import Release, Review, SignOff
from registry.review import verification
from registry.support import signing

NEW = "5a" * 32


def rotate(settings: Any) -> str:
    """Rotate the key as described in the operator's guide. Return the ID of the retired key."""
    (old,) = signing.export_public_keys().items()
    settings.RETIRED_PUBLIC_KEYS = [old[1]]
    settings.SIGNING_KEY = NEW
    return old[0]


def test_after_rotation_old_signatures_verify_and_new_ones_use_the_new_key(
    review: Review, sign: Callable[..., None], settings: Any, client: Client
) -> None:
    sign(review, "author", "consumer_lead", "provider_lead")
    old = rotate(settings)
    sign(review, "platform", "approver")
    new = next(iter(signing.export_public_keys()))
    assert new != old
    assert list(SignOff.objects.order_by("id").values_list("key_id", flat=True)) == [old, old, old, new, new]
    assert set(Release.objects.values_list("key_id", flat=True)) == {new}
    assert verification.verify(review.content_hash).is_genuine
    call_command("verify", "--all", verbosity=0)
    published = client.get("/api/v1/keys").json()
    assert {old, new} <= {key["id"] for key in published["keys"]}


@pytest.mark.long("authoring")
def test_signatures_of_an_unlisted_key_do_not_verify(review: Review, sign: Callable[..., None], settings: Any) -> None:
    sign(review)
    rotate(settings)
    settings.RETIRED_PUBLIC_KEYS = []
    assert not verification.verify(review.content_hash).is_genuine
    with pytest.raises(CommandError):
        call_command("verify", "--all", verbosity=0)
