"""The rate limit of the API."""

import time
from typing import TYPE_CHECKING

from django.conf import settings
from django.core.cache import cache
from redis import RedisError
from rest_framework.request import Request
from rest_framework.throttling import BaseThrottle

from registry.models import Person, Token

if TYPE_CHECKING:
    from rest_framework.views import APIView

WINDOW_S = 60


class PerCaller(BaseThrottle):
    """Counts the requests of each personal token and each signed-in user, for a minute from the first one.

    Service tokens have no limit, because all instances of a system share one. The framework's own throttles store a
    list of times, which loses concurrent requests.
    """

    ends_at = 0

    def allow_request(self, request: Request, view: "APIView") -> bool:
        limit: int = settings.API_REQUESTS_PER_MINUTE
        if not limit or not isinstance(request.user, Person):
            return True
        caller = f"token:{request.auth.pk}" if isinstance(request.auth, Token) else f"person:{request.user.pk}"
        try:
            self.ends_at = cache.get_or_set(f"api-window:{caller}", int(time.time()) + WINDOW_S, WINDOW_S) or 0
            counter = f"api-requests:{caller}:{self.ends_at}"
            cache.add(counter, 0, 2 * WINDOW_S)
            return cache.incr(counter) <= limit
        except (RedisError, ValueError):
            # The API keeps working without the cache.
            return True

    def wait(self) -> float:
        return max(1, self.ends_at + 1 - time.time())
