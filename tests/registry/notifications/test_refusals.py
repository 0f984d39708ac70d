"""What keeps a webhook from being saved, deleted or used."""

from functools import partial

import pytest
from cryptography.fernet import Fernet

from registry.notifications import deliveries, webhooks
from registry.support.errors import Conflict, Invalid, NotAllowed

add_webhook = partial(webhooks.save, name="Chat", url="https://chat.example.com/hook", kinds=["review.signed"])


def test_a_chat_needs_the_url_of_the_registry(ada, settings):
    settings.PUBLIC_URL = ""
    with pytest.raises(Invalid, match="format: needs the URL of the registry for links"):
        add_webhook(format="slack", by=ada)


def test_only_administrators_delete_a_webhook(ada, ann):
    webhook, _ = add_webhook(by=ada)
    with pytest.raises(NotAllowed, match="Only administrators can change webhooks"):
        webhooks.delete(webhook, by=ann)


def test_a_changed_secret_key_is_named_as_the_cause_of_a_lost_secret(ada):
    webhook, _ = add_webhook(by=ada)
    webhook.sealed_secret = Fernet(Fernet.generate_key()).encrypt(b"secret").decode()
    with pytest.raises(Conflict, match="encrypted with a different SECRET_KEY"):
        deliveries.decrypt_secret(webhook)
