"""The document marks the errors that count as failed. The judge is the breaker of an SDK with the served settings."""

from typing import Any

import httpx
import pytest
from bs4 import BeautifulSoup
from graphql import GraphQLError, build_schema, graphql_sync
from integration_registry import CircuitOpen, OfflineRegistry

from registry.authoring import integrations
from registry.models import Person
from tests.console.browsing import sign_in
from tests.sdk.graphql.shop import CONTRACT, build_settings

ROWS = [
    ("200", "CARD_DECLINED", "fix_request", False),
    ("200", "NO_SUCH_ORDER", "check_resource", False),
    ("200", "FORBIDDEN", "alert_and_stop", False),
    ("200", "UNAUTHENTICATED", "fail_fast", False),
    ("200", "ACCOUNT_LOCKED", "alert_and_stop", True),
    ("200", "OUT_OF_STOCK", "escalate", True),
    ("200", "ALREADY_PAID", "skip_as_duplicate", True),
    ("200", "THROTTLED", "retry_with_backoff", True),
    ("200", "UNDECIDED", None, True),
    ("200", None, "fix_request", True),
    ("200", "NOT_FOUND", "escalate", False),
    ("200", "bad-user-input", "fail_fast", False),
    ("200", "TWO_ROWS", "escalate", True),
    ("400", "TWO_ROWS", "fix_request", False),
    ("2xx", "IN_A_RANGE", "fix_request", False),
    ("404", "UNKNOWN_CUSTOMER", "check_resource", False),
    ("423", "LOCKED", "fail_fast", True),
    ("4xx", None, "escalate", False),
    ("500", "INTERNAL", "escalate", True),
    ("502/503", None, "fail_fast", True),
]
ERRORS = [{"status": status, "code": code, "action": action} for status, code, action, _ in ROWS]
POLICY = {"circuit_breaker": {"consecutive_failures": 1, "open_seconds": 60}}
REST = {"protocol": "rest", "retries_only_queries": None, "definition": None}
SCHEMA = build_schema("type Query { optional: Int required: Int! }")


def opens_breaker(status: int, code: str | None, field: str) -> bool:
    def refuse(*_: Any) -> None:
        raise GraphQLError("No", extensions={"code": code})

    answer = graphql_sync(SCHEMA, f"{{ {field} }}", field_resolver=refuse).formatted
    transport = httpx.MockTransport(lambda request: httpx.Response(status, json=answer))
    integration = OfflineRegistry({"orders": build_settings(errors=ERRORS, policy=POLICY)}).integration("orders")
    with integration.http("payments-api", base_url="http://shop.test", transport=transport) as client:
        try:
            for _ in range(2):
                client.post("/graphql", json={"query": f"{{ {field} }}"})
        except CircuitOpen:
            return True
    return False


def read_marks(by: Person, **changes: object) -> list[bool]:
    contract = CONTRACT | {"errors": ERRORS, "policy": POLICY} | changes
    integrations.create(name="Shop", slug="shop", document={"contracts": [contract]}, by=by)
    page = BeautifulSoup(sign_in(by).get("/integrations/shop/design/").content, "html.parser")
    return ["Counts as failed" in row.text for row in page.select("[data-list$=errors] tbody tr:not(.is-new)")]


@pytest.mark.long("sdks")
@pytest.mark.parametrize("field", ["optional", "required"])
def test_the_marked_rows_are_those_that_open_the_breaker(ann: Person, field: str) -> None:
    statuses = [int(status[:3].replace("xx", "06" if status == "4xx" else "00")) for status, *_ in ROWS]
    openings = [opens_breaker(status, row[1], field) for status, row in zip(statuses, ROWS, strict=True)]
    assert read_marks(ann) == openings == [counts for *_, counts in ROWS]


@pytest.mark.long("sdks")
def test_the_protocol_is_enough_to_mark_the_rows(ann: Person) -> None:
    assert read_marks(ann, retries_only_queries=None) == [counts for *_, counts in ROWS]


@pytest.mark.long("sdks")
def test_no_row_is_marked_if_the_sdks_read_no_answers(ann: Person) -> None:
    assert read_marks(ann, **REST) == [False] * len(ROWS)


def test_a_code_is_read_in_an_answer_with_status_200_whatever_status_its_row_has() -> None:
    assert not opens_breaker(200, "UNKNOWN_CUSTOMER", "required")
    assert opens_breaker(200, "NOT_LISTED", "required")


def test_the_codes_are_served_only_where_answers_are_read() -> None:
    graphql = build_settings(errors=ERRORS, retries_only_queries=None)["contracts"]["payments-api"]["graphql"]
    assert graphql["caller_error_codes"] == ["CARD_DECLINED", "IN_A_RANGE", "NO_SUCH_ORDER", "UNKNOWN_CUSTOMER"]
    assert "caller_error_codes" not in str(build_settings(errors=ERRORS, **REST))
    assert "caller_error_codes" not in str(build_settings())
