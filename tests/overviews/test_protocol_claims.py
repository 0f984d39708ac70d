"""What pages say of streams, and of settings that no SDK applies."""

import pytest

from registry.delivery import repeated_writes
from registry.models import Integration
from tests.console.browsing import sign_in, text
from tests.overviews.company import Company
from tests.overviews.transfers import build_contract, build_document, go_live

pytestmark = pytest.mark.long("monitoring")
RETRY = {"max_retries": 2, "base_delay_ms": 100, "retry_on_network_errors": True}
PROTO = """syntax = "proto3"; package a; message M {}
service S { rpc Chat(stream M) returns (stream M); rpc Get(M) returns (M); }"""


@pytest.fixture
def company(ada, ann, zoe):
    return Company(ada, ann, zoe)


def release(company, protocol, own_policy, **fields):
    policy = {"retry": RETRY, "timeouts": {"total_ms": 9_000}, "operations": [own_policy]}
    go_live(company, "a", build_document(build_contract(protocol, "alpha", "beta", policy=policy, **fields)))
    return Integration.objects.get().revisions.latest("number").record


def test_no_page_promises_a_stream_retries_or_a_deadline(company, mallory):
    own_policy = {"operation": "chat", "path": "/a.S/Chat", "idempotent": True, "timeouts": {"total_ms": 3_000}}
    record = release(company, "grpc", own_policy, definition={"proto": PROTO})
    live, design = (text(sign_in(mallory).get(f"/integrations/a/{page}/")) for page in ("live", "design"))
    assert live.count("Worst case") == 1 and "the SDKs apply none of these values" in design
    assert "Chat" not in repeated_writes.describe(record.contracts[0])


@pytest.mark.parametrize(("protocol", "is_applied"), [("rest", True), ("websocket", False)])
def test_an_override_says_if_no_sdk_applies_it(company, oncall, protocol, is_applied):
    go_live(company, "a", build_document(build_contract(protocol, "alpha", "beta", policy={"retry": RETRY})))
    page = text(sign_in(oncall).get("/integrations/a/live/open-breaker/"))
    assert ("will fail at once" in page, "No SDK applies" in page) == (is_applied, not is_applied)


@pytest.mark.parametrize("protocol", ["rest", "websocket"])
def test_a_review_gives_only_calls_a_worst_case(company, zoe, protocol):
    for total_ms, step in ((3_000, company.approve), (9_000, company.submit)):
        policy = {"retry": RETRY | {"attempt_timeout_ms": total_ms // 4}, "timeouts": {"total_ms": total_ms}}
        step("a", document=build_document(build_contract(protocol, "alpha", "beta", policy=policy)))
    page = text(sign_in(zoe).get("/integrations/a/review/")).lower()
    assert ("worst-case" in page or "worst case" in page) == (protocol == "rest")
