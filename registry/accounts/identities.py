"""Reads the claims of an OpenID Connect provider: who someone is, and their groups."""

import re
from contextlib import suppress
from dataclasses import dataclass
from datetime import datetime
from typing import Any
from urllib.parse import urlsplit

from django.conf import settings
from django.core.exceptions import ValidationError
from django.core.validators import validate_email

from registry.support.errors import NotAllowed

EVERYONE = "*"
"""The name in OIDC_GROUPS that applies to all users of the provider."""
GOOGLE = "accounts.google.com"
USERNAME_CLAIMS = ("preferred_username", "email", "upn", "cognito:username", "nickname")
MAX_NAME_LENGTH = 150
MAX_EMAIL_LENGTH = 254


@dataclass(frozen=True, slots=True)
class Identity:
    """The verified claims of the provider, and when the registry asked for them."""

    claims: dict[str, Any]
    requested_at: datetime
    second_factor: str = ""
    """The word passkey or code, if the registry has checked one since."""

    @property
    def key(self) -> dict[str, str]:
        """Issuer and subject. Nothing else identifies a user, because names and addresses can be reassigned."""
        return {"provider": self.claims["iss"], "uid": self.claims["sub"]}

    @property
    def username(self) -> str:
        """The first claim that is a valid username, or else the first that can be made one."""
        names = [self.get_text(claim) for claim in USERNAME_CLAIMS]
        cleaned_names = [re.sub(r"[^\w.@+-]", "", ".".join(name.split()))[:MAX_NAME_LENGTH] for name in names]
        valid_names = [name for name in names if name in cleaned_names]
        return next((name for name in (*valid_names, *cleaned_names) if name.strip(".@+-")), "")

    @property
    def name(self) -> str:
        name = self.get_text("name") or f"{self.get_text('given_name')} {self.get_text('family_name')}"
        return "".join(filter(str.isprintable, " ".join(name.split())))[:MAX_NAME_LENGTH].strip()

    @property
    def email(self) -> str:
        """The e-mail address, unless it is invalid or the provider says that it is not verified."""
        email = self.get_text("email")
        if self.claims.get("email_verified") not in (False, "false") and len(email) <= MAX_EMAIL_LENGTH:
            with suppress(ValidationError):
                validate_email(email)
                return email
        return ""

    @property
    def domain(self) -> str:
        """The domain that the provider vouches for. A private Google account can have a company's address."""
        if urlsplit(self.claims["iss"]).hostname == GOOGLE:
            return self.get_text("hd").lower()
        is_verified = self.claims.get("email_verified") in (True, "true")
        return self.email.rpartition("@")[2].lower() if is_verified else ""

    @property
    def claimed_groups(self) -> list[str]:
        return self.get_texts(settings.OIDC_GROUPS_CLAIM)

    @property
    def groups(self) -> list[str]:
        """The names in OIDC_GROUPS that apply to the user. Raises NotAllowed if the provider left the groups out."""
        if self.has_too_many_groups and settings.OIDC_GROUPS.keys() - {EVERYONE}:
            raise NotAllowed(
                "Your identity provider left out your groups, because you are in too many.",
                "Ask its administrator to send only the groups that are assigned to the registry.",
            )
        names = {EVERYONE}.union(*map(_list_group_names, self.claimed_groups))
        return [group for group in settings.OIDC_GROUPS if group in names]

    @property
    def has_too_many_groups(self) -> bool:
        """Whether the provider only says that there are groups, or where to fetch them, as Entra ID does above 200."""
        if self.claimed_groups:
            return False
        external_claims = self.claims.get("_claim_names")
        if isinstance(external_claims, dict) and external_claims.keys() & {settings.OIDC_GROUPS_CLAIM, "groups"}:
            return True
        return self.claims.get("hasgroups") in (True, "true")

    def get_text(self, claim: str) -> str:
        return next(iter(self.get_texts(claim)), "")

    def get_texts(self, claim: str) -> list[str]:
        value = _find_claim(self.claims, claim)
        return [element for element in (value if isinstance(value, list) else [value]) if isinstance(element, str)]


def _find_claim(claims: Any, path: str) -> Any:
    """Follow a path with dots. A name may contain dots itself, as URLs and the IDs of clients do."""
    if not isinstance(claims, dict):
        return None
    if path in claims:
        return claims[path]
    parents = (name for name in claims if path.startswith(f"{name}."))
    values = (_find_claim(claims[name], path.removeprefix(f"{name}.")) for name in parents)
    return next((value for value in values if value is not None), None)


def _list_group_names(group: str) -> set[str]:
    """Return how OIDC_GROUPS may name a group: as sent, without Keycloak's first slash, and as a parent's `/*`."""
    names = set()
    for path in {group, group.removeprefix("/")}:
        parts = path.split("/")
        names |= {path, *(f"{'/'.join(parts[:length])}/*" for length in range(1, len(parts) + 1))}
    return names
