"""The rate limit of the API."""

from typing import TYPE_CHECKING

from django.conf import settings
from rest_framework.request import Request
from rest_framework.throttling import BaseThrottle

from registry.accounts.counters import RateCounter
from registry.models import Person, Token

if TYPE_CHECKING:
    from rest_framework.views import APIView

WINDOW_S = 60


class PerCallerThrottle(BaseThrottle):
    """Counts the requests of each personal token and each signed-in user, for a minute from the first one.

    Service tokens have no limit, because all instances of a system share one. The framework's own throttles store a
    list of times, which loses concurrent requests.
    """

    wait_seconds: float | None = None

    def allow_request(self, request: Request, view: APIView) -> bool:
        limit: int = settings.API_REQUESTS_PER_MINUTE
        if not limit or not isinstance(request.user, Person):
            return True
        caller = f"token:{request.auth.pk}" if isinstance(request.auth, Token) else f"person:{request.user.pk}"
        self.wait_seconds = RateCounter("api-requests", caller, limit, WINDOW_S).count()
        return self.wait_seconds is None

    def wait(self) -> float:
        return max(1, self.wait_seconds or 0)
