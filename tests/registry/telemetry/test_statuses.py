"""Whatever status all calls get, telemetry only says that they work if that status is a success."""

from http import HTTPStatus

import grpc
import pytest

from registry.telemetry.current import Proof
from registry.telemetry.instrumentation import BY_NAME
from registry.telemetry.pair_states import PairState, advance
from registry.telemetry.readings import SourceReading

HTTP_LABELS = {
    "opentelemetry": "http_response_status_code",
    "opentelemetry_legacy": "http_status_code",
    "micrometer": "status",
    "istio": "response_code",
}


def judge(source_name, labels):
    source = SourceReading(["client"], ["server"])
    for period in ("window", "step"):
        source.add_calls(period, [({"client": "a", "server": "b"} | labels, 1)], BY_NAME[source_name].outcomes.classify)
    return advance(PairState(), source.pairs["a", "b"], 1_000, 60).to_reading().proof


@pytest.mark.parametrize("source_name", HTTP_LABELS)
def test_only_2xx_and_3xx_work(source_name):
    statuses = range(200, 600)
    working = [status for status in statuses if judge(source_name, {HTTP_LABELS[source_name]: str(status)}) == "works"]
    assert working == list(range(HTTPStatus.OK, HTTPStatus.BAD_REQUEST))


@pytest.mark.parametrize("spell", [lambda code: code.name, lambda code: str(code.value[0])], ids=["name", "number"])
def test_only_ok_works_in_grpc(spell):
    working = [code for code in grpc.StatusCode if judge("grpc", {"grpc_status": spell(code)}) == Proof.WORKS]
    assert working == [grpc.StatusCode.OK]
