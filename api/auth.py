"""Authentication and permissions for callers: programs with a token, and users signed in to the console."""

from dataclasses import dataclass
from typing import TYPE_CHECKING

from drf_spectacular.extensions import OpenApiAuthenticationExtension
from rest_framework.authentication import BaseAuthentication, SessionAuthentication
from rest_framework.exceptions import AuthenticationFailed
from rest_framework.permissions import SAFE_METHODS, BasePermission
from rest_framework.request import Request

from api.bearer import parse_token
from registry.access import permissions, scoping, withholding
from registry.accounts import tokens
from registry.models import Person, Token
from registry.support import origin
from registry.support.errors import NotAllowed

if TYPE_CHECKING:
    from rest_framework.views import APIView


@dataclass(frozen=True, slots=True)
class ServiceCaller:
    """The system and environment that a service token belongs to."""

    token: Token
    is_authenticated: bool = True
    is_active: bool = True


class TokenAuthentication(BaseAuthentication):
    """Authenticates `Authorization: Bearer reg_…`. A personal token acts as its user, a service token as its system."""

    def authenticate(self, request: Request) -> tuple[Person | ServiceCaller, Token] | None:
        header = request.headers.get("Authorization")
        if header is None:
            return None
        try:
            # The caller isn't known yet, so the lookup has to see all rows.
            with scoping.lift_limits():
                token = tokens.find(parse_token(header))
        except NotAllowed as error:
            raise AuthenticationFailed(f"{error.message} {error.fix}") from None
        if token is None:
            raise AuthenticationFailed("This token is unknown, expired or revoked, or its account is deactivated.")
        origin.add_token(token.prefix)
        # Both calls of `admit` affect the rest of the request: they mask withheld texts, and limit an external user's
        # rows.
        withholding.admit(token)
        if token.person:
            scoping.admit(token.person)
            view = (request.parser_context or {}).get("view")
            token.person.is_only_reading = request.method in SAFE_METHODS or getattr(view, "saves_nothing", False)
            if not token.person.is_only_reading:
                permissions.require_writing_token(token)
                permissions.require_changer(token.person)
        return token.person or ServiceCaller(token), token

    def authenticate_header(self, request: Request) -> str:
        return 'Bearer realm="registry"'


class IsPerson(BasePermission):
    """Allows every signed-in user, but no service tokens: those are only for live settings and reports."""

    message = "A service token can only read live settings and send reports."
    fix = "Use a personal token, made on your account page."
    code = "service-token"

    def has_permission(self, request: Request, view: APIView) -> bool:
        return isinstance(request.user, Person)


def get_person(request: Request) -> Person:
    """Return the user who sent the request. Raise NotAllowed for a service token."""
    if not isinstance(request.user, Person):
        raise NotAllowed(IsPerson.message, IsPerson.fix)
    return request.user


class TokenScheme(OpenApiAuthenticationExtension):  # type: ignore[no-untyped-call]
    """Describes token authentication in the API description."""

    target_class = "api.auth.TokenAuthentication"
    name = "token"

    def get_security_definition(self, auto_schema: object) -> dict[str, str]:
        return {
            "type": "http",
            "scheme": "bearer",
            "description": "A personal token (create one on your account page) or, for settings, a service token.",
        }


class SessionScheme(OpenApiAuthenticationExtension):  # type: ignore[no-untyped-call]
    """Describes session authentication in the API description."""

    target_class = SessionAuthentication
    priority = 1
    name = "session"

    def get_security_definition(self, auto_schema: object) -> dict[str, str]:
        return {
            "type": "apiKey",
            "in": "cookie",
            "name": "registry_session",
            "description": "The session of a signed-in user. Write requests also need the X-CSRFToken header.",
        }
