"""The tokens that people have issued for themselves. No file describes them, so they are only listed."""

from datetime import datetime

from rest_framework.request import Request

from api import query_params
from api.auth import get_person
from api.endpoints import Endpoint
from api.openapi_decorators import PAGING_PARAMETERS, describe
from api.shapes import Page, Shape
from registry.access import permissions
from registry.accounts import holdings
from registry.models import Token, paginate


class PersonalToken(Shape):
    """A token that has neither expired nor been revoked. Its secret is not stored."""

    prefix: str
    """The characters after `reg_`. The audit log names them as `with_token`."""
    name: str
    """What the token is for."""
    person: str
    """The username of the person whose rights it has."""
    is_read_only: bool
    """Whether it can only read and plan."""
    created_at: datetime
    """When it was issued."""
    expires_at: datetime | None
    """When it stops working."""
    last_used_at: datetime | None
    """When it was last used, to the minute."""
    pinned_release: str | None
    """The release to whose fields it is pinned."""


class PersonalTokenPage(Page):
    """A page of personal tokens."""

    items: list[PersonalToken]
    """Up to 50 tokens, or the number given as `size`."""


class PersonalTokenList(Endpoint):
    @describe(PersonalTokenPage, "invalid", parameters=PAGING_PARAMETERS, operation_id="list_personal_tokens")
    def get(self, request: Request) -> PersonalTokenPage:
        """List everyone's personal tokens, also those that are paused with their account. For administrators and
        auditors."""
        permissions.require_token_reader(get_person(request))
        cursor, size = query_params.pop_paging(query_params.parse(request, query_params.PAGING))
        page = paginate(holdings.TOKENS.select().filter(person__is_machine=False), order="id", cursor=cursor, size=size)
        return PersonalTokenPage(**query_params.serialize_page(request, page, _serialize))


def _serialize(token: Token) -> PersonalToken:
    return PersonalToken.from_attributes(token, person=str(token.person), pinned_release=token.pinned_release or None)
