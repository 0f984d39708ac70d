"""While the database is down, pages and the API respond that they are unavailable."""

import psycopg
import pytest
from django.db import connection
from django.test import Client


@pytest.fixture
def database_is_away(db, monkeypatch):
    def refused(*_):
        raise psycopg.OperationalError("connection refused")

    with monkeypatch.context() as patch:
        patch.setattr(connection, "_cursor", lambda name=None: connection.wrap_database_errors(refused)())
        yield


@pytest.mark.parametrize("address", ["/", "/integrations/", "/api/v1/integrations", "/api/v1/settings/x"])
def test_pages_and_api_answer_503_and_when_to_come_again(database_is_away, address):
    client = Client(raise_request_exception=False, headers={"Authorization": f"Bearer reg_aaaaaaaa_{'a' * 43}"})
    client.cookies["registry_session"] = "x" * 32
    answer = client.get(address)
    assert (answer.status_code, answer["Retry-After"]) == (503, "5")
    if address.startswith("/api/"):
        assert answer.json()["type"] == "/api/problems/not-ready"


def test_what_else_breaks_is_a_500(db, monkeypatch):
    def breaks(*_):
        with connection.cursor() as cursor:
            cursor.execute("SELECT pg_sleep('x')")

    monkeypatch.setattr("console.accounts.session.get_next_page", breaks)
    answer = Client(raise_request_exception=False).get("/sign-in/")
    assert (answer.status_code, "Retry-After" in answer) == (500, False)
