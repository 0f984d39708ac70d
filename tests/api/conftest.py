"""Clients of the API: users and services with their tokens."""

from collections.abc import Callable

import pytest
from django.test import Client

from registry.accounts import tokens
from registry.authoring import integrations, revisions
from registry.catalog import entries as catalogs
from registry.models import Integration, Person, Release, Review, Revision, Token
from registry.review import submitting
from tests.api.checked import CheckedClient
from tests.sample_data import Catalog, build_document
from tests.states import shared_fixture

ClientFactory = Callable[[Person], CheckedClient]
TokenFactory = Callable[..., tuple[Token, str]]


def make_token_client(secret: str) -> CheckedClient:
    return CheckedClient(headers={"authorization": f"Bearer {secret}"})


@pytest.fixture
def client_for() -> ClientFactory:
    """`client_for(ann)` returns a client with a personal token of ann."""

    def make_client(person: Person) -> CheckedClient:
        _, secret = tokens.issue_personal(name="laptop", person=person, by=person)
        return make_token_client(secret)

    return make_client


@pytest.fixture
def issue_service_token(catalog: Catalog, ada: Person) -> TokenFactory:
    """`issue_service_token("order-service", "production")` returns a service token and its text."""

    def issue_token(system: str, environment: str) -> tuple[Token, str]:
        place = catalog.environments[environment]
        return tokens.issue_service(name="ci", system=catalog.systems[system], environment=place, by=ada)

    return issue_token


@pytest.fixture
def token(approved: Integration, issue_service_token: TokenFactory) -> str:
    """A token of the consumer system for production, where 1.0 is released."""
    return issue_service_token("order-service", "production")[1]


@pytest.fixture
def service(token: str) -> Client:
    """A client of the consumer system, for protocols that the API description doesn't cover."""
    return Client(headers={"authorization": f"Bearer {token}"})


@pytest.fixture
def release(approved: Integration) -> Release:
    """The current release in production."""
    return Release.objects.get(integration=approved, environment__slug="production")


@shared_fixture
def foreign(catalog: Catalog, ada: Person) -> str:
    """The token of a system that isn't a party of any integration."""
    system = catalogs.save_system(slug="newsletter", name="Newsletter", by=ada)
    place = catalog.environments["production"]
    return tokens.issue_service(name="ci", system=system, environment=place, by=ada)[1]


@pytest.fixture
def nobody(db: None) -> CheckedClient:
    """A client without a token."""
    return CheckedClient()


@shared_fixture
def next_draft(approved: Integration, ann: Person) -> Revision:
    """The draft 1.1 of an integration whose version 1.0 is in force."""
    return revisions.start_draft(approved, by=ann)


def submit_copy(slug: str, *, by: Person) -> Review:
    """Open the review of a further integration with the usual document."""
    draft = integrations.create(name=slug, slug=slug, document=build_document(), by=by).current
    assert draft
    return submitting.submit(draft, by=by, if_match=draft.etag, change_note="A copy", justification="Agreed")
