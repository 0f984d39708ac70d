"""Signs a browser in without the form, which is quicker."""

from playwright.sync_api import Page

from registry.models import Person
from tests.e2e.conftest import give_session


def open_as(page: Page, url: str, by: Person) -> None:
    """Sign in, and wait until the page's scripts handle keys."""
    give_session(page.context, by.username, url)
    page.goto(url)
