"""Every counter has an end, so that nobody stays locked out."""

from django.conf import settings
from django.core.cache import cache
from redis import Redis

from registry.accounts.counters import RateCounter


def test_counter_that_lost_its_end_gets_a_new_one():
    counter = RateCounter("api-requests", "busy", limit=1, window_seconds=60)
    # Valkey counts on from this if the counter expires between Django's EXISTS and its INCRBY.
    cache.set(counter._key, 0, timeout=None)
    assert counter.count() is None
    assert 0 < (counter.count() or 0) <= 60
    with Redis.from_url(settings.REDIS_URL) as client:
        assert 0 < client.ttl(cache.make_key(counter._key)) <= 60
