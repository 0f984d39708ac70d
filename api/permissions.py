"""Permissions for endpoints that services call."""

from rest_framework.permissions import BasePermission
from rest_framework.request import Request
from rest_framework.views import APIView

from api.auth import IsPerson, ServiceCaller


class IsService(BasePermission):
    """Requires a service token, which identifies the system and the environment."""

    message = "Only a service token reports an instance."

    def has_permission(self, request: Request, view: APIView) -> bool:
        # Let unsupported methods pass, so that they are answered with "405 Method Not Allowed" for every client.
        return request.method != "POST" or isinstance(request.user, ServiceCaller)


class IsPersonOrReportingService(IsPerson):
    """Allows every signed-in user, and service tokens to send reports."""

    def has_permission(self, request: Request, view: APIView) -> bool:
        return super().has_permission(request, view) or (
            request.method == "POST" and isinstance(request.user, ServiceCaller)
        )
