"""A group that has no position yet only reads a stream from its beginning if it can't be a renamed one."""

import sqlite3
from urllib.parse import urlsplit
from uuid import uuid4

import pytest
import redis
from integration_registry import OfflineRegistry


class Shop:
    """Has processed the one event in `orders` as the group billing. The stream `refunds` is empty."""

    def __init__(self, url, valkey, database):
        self.url, self.valkey, self.database = url, valkey, database
        self.orders, self.refunds = uuid4().hex, uuid4().hex
        self.first_position = self.publish("first")
        assert self.consume_one("billing") == ["first"]

    def publish(self, name):
        return self.valkey.xadd(self.orders, {"message_id": name, "body": f'"{name}"'})

    def consume_one(self, group, **options):
        integration = OfflineRegistry({}).integration("shop")
        consumer = integration.consumer(group, [self.refunds, self.orders], **options)
        effects = []

        def handle(_, message):
            effects.append(message.json())
            consumer.stop()

        consumer.run_redis(self.url, lambda: sqlite3.connect(self.database), handle, member="one")
        return effects


@pytest.fixture
def shop(settings, tmp_path):
    with redis.Redis.from_url(settings.REDIS_URL) as valkey:
        shop = Shop(settings.REDIS_URL, valkey, tmp_path / "shop")
        yield shop
        valkey.delete(shop.orders, shop.refunds)


@pytest.mark.long("sdks")
def test_renamed_group_is_refused_until_it_has_the_old_position(shop):
    for _ in range(2):
        with pytest.raises(RuntimeError, match=r"the group billing-workers has no offsets.*XGROUP CREATE"):
            shop.consume_one("billing-workers")
    shop.valkey.xgroup_create(shop.orders, "billing-workers", shop.first_position)
    shop.publish("second")
    assert shop.consume_one("billing-workers") == ["second"]


@pytest.mark.long("sdks")
def test_renamed_group_is_refused_if_a_script_has_created_it_at_the_beginning(shop):
    for topic in (shop.orders, shop.refunds):
        shop.valkey.xgroup_create(topic, "billing-workers", "0", mkstream=True)
    with pytest.raises(RuntimeError, match=r"the group billing-workers has no offsets.*XGROUP SETID"):
        shop.consume_one("billing-workers")
    shop.valkey.xgroup_setid(shop.orders, "billing-workers", shop.first_position)
    shop.publish("second")
    assert shop.consume_one("billing-workers") == ["second"]


@pytest.mark.long("sdks")
def test_only_a_group_without_ids_needs_the_right_to_ask_for_its_position(shop):
    user = uuid4().hex
    shop.valkey.execute_command("ACL", "SETUSER", user, "on", ">secret", "~*", "+@all", "-xinfo", "-xlen")
    try:
        address = urlsplit(shop.url)
        shop.url = address._replace(netloc=f"{user}:secret@{address.netloc.rpartition('@')[2]}").geturl()
        shop.publish("second")
        assert shop.consume_one("billing") == ["second"]
        shop.valkey.xgroup_create(shop.orders, "billing-workers", "0")
        with pytest.raises(RuntimeError, match=r"may have been renamed.*XINFO"):
            shop.consume_one("billing-workers")
    finally:
        shop.valkey.acl_deluser(user)


@pytest.mark.long("sdks")
def test_new_group_begins_with_the_oldest_event(shop):
    assert shop.consume_one("mailer", is_new_group=True) == ["first"]
    assert shop.consume_one("statistics", table="counted_events") == ["first"]
