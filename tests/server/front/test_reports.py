"""The front stores ordinary reports itself, and leaves all others to a web process."""

import json
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import pytest
from django.test import Client
from django.utils import timezone

from registry.accounts import tokens
from registry.models import Instance, InstanceReport, Integration, Person, Token, TrafficTotal
from tests.server.front.conftest import Front, build_request

ADDRESS = "/api/v1/instances"
SLUG = "orders-to-payments"


@pytest.fixture
def secret(approved: Integration, token: tuple[Token, str], front: Front) -> str:
    front.wait_for_sync()
    return token[1]


def build_body(instance: str = "one", calls: int = 5, **changes: Any) -> bytes:
    reported = {
        "release": 1,
        "applied_at": "2026-11-24T10:00:00+02:00",
        "refused": {"release": 2, "reason": "too\nlate"},
        "breakers": {"payments-api": {"state": "open", "since": "2026-11-24T10:00:00.123456Z"}},
        "counters": {"payments-api": {"calls": calls, "latency": {"buckets": [calls, *[0] * 12], "sum_ms": calls}}},
    }
    started_at = timezone.now().replace(second=0, microsecond=0).isoformat()
    report = {"instance": instance, "sdk": "zoë 1", "started_at": started_at, "integrations": {SLUG: reported}}
    return json.dumps(report | changes).encode()


def post(front: Front, secret: str, body: bytes, **headers: str) -> dict[str, Any]:
    headers = {"Content_Type": "application/json", "Content_Length": str(len(body)), **headers}
    status, _, answer = front.query(build_request(ADDRESS, secret, method="POST", **headers) + body)
    assert status == 200
    return dict(json.loads(answer))


def test_answer_and_rows_are_those_of_a_web_process(front: Front, secret: str) -> None:
    features = "rollouts, slow-calls, unknown"
    answer = post(front, secret, build_body("front"), X_Settings_Features=features)
    headers = {"Authorization": f"Bearer {secret}", "X-Settings-Features": features}
    assert answer == Client().post(ADDRESS, build_body("web"), "application/json", headers=headers).json()
    columns = ("release_number", "applied_at", "refused_reason", "breakers", "counters", "shares", "environment")
    first, second = InstanceReport.objects.values_list("instance__features", "instance__follows_rollouts", *columns)
    assert first == second and first[:2] == (["slow-calls"], True)


@pytest.mark.long("servers")
def test_concurrent_and_repeated_reports_count_each_call_once(front: Front, secret: str) -> None:
    bodies = [build_body(f"instance-{number}", calls=number) for number in range(1, 21)] * 3
    with ThreadPoolExecutor(60) as pool:
        answers = list(pool.map(lambda body: post(front, secret, body), bodies))
    assert all(answer["report_every_seconds"] == 30 for answer in answers)
    total = TrafficTotal.objects.get()
    assert (Instance.objects.count(), total.calls, total.latency[0]) == (20, 210, 210)
    assert InstanceReport.objects.values("reported_at").distinct().count() < 20, "they are written together"


@pytest.mark.long("servers")
def test_shares_of_concurrent_instances_stay_below_the_limit(front: Front, secret: str) -> None:
    integrations = {SLUG: {"shares": {"payments-api": {"calls_per_minute": 600, "demand": 0, "sent": 0}}}}
    bodies = [build_body(f"instance-{number}", integrations=integrations) for number in range(10)]
    with ThreadPoolExecutor(10) as pool:
        for _ in range(3):
            answers = list(pool.map(lambda body: post(front, secret, body), bodies))
            shares = [answer["shares"][SLUG]["payments-api"]["share_ppm"] for answer in answers]
    assert all(90_000 < share <= 93_000 for share in shares)


def test_unusual_reports_reach_a_web_process_whole(front: Front, secret: str, ada: Person) -> None:
    personal_secret = tokens.issue_personal(name="script", person=ada, by=ada)[1]
    front.wait_for_sync()
    requests: list[tuple[str, bytes, dict[str, str]]] = [
        ("unknown", build_body(), {}),
        (personal_secret, build_body(), {}),
        (secret, build_body(), {"Content_Type": "text/plain"}),
        (secret, build_body(), {"Accept": "text/html"}),
        (secret, b"[]", {}),
        (secret, build_body()[:-1], {}),
        (secret, build_body()[:-1] + b', "sdk": "twice"}', {}),
        (secret, build_body(more=1), {}),
        (secret, build_body(" padded"), {}),
        (secret, build_body("a\u200bb"), {}),
        (secret, build_body(integrations={"none-such": {}}), {}),
        (secret, build_body(integrations={SLUG: {"counters": {"x" * 101: {}}}}), {}),
        (secret, build_body(integrations={SLUG: {"refused": {"release": 2, "reason": " "}}}), {}),
    ]
    for token, body, headers in requests:
        assert post(front, token, body, **headers).get("bytes") == len(body), body
    assert not Instance.objects.exists()


@pytest.mark.long("servers")
def test_report_that_cannot_be_written_reaches_a_web_process(front: Front, secret: str) -> None:
    post(front, secret, build_body(calls=5))
    assert front.state.writer and front.state.writer._database
    front.state.writer._database.close()
    assert post(front, secret, build_body(calls=7))["path"] == ADDRESS
    assert "report_every_seconds" in post(front, secret, build_body(calls=9))
    assert InstanceReport.objects.get().counters["payments-api"]["calls"] == 9
