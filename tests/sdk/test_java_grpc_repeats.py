"""Java's gRPC interceptor against the table of repeated calls."""

import json
from pathlib import Path
from typing import Any

import pytest
from sdk_contract.repeats import FailedCall, list_failed_calls

from tests.sdk.java_programs import SPRING_CLOUD_BY_BOOT, compile_program
from tests.sdk.languages import run_command

RETRY = {"max_retries": 1, "delays_ms": [0], "retry_on_statuses": [429, 500], "retry_on_network_errors": True}
REPLIES = {
    "429": "RESOURCE_EXHAUSTED",
    "refused": "refused",
    "status": "INTERNAL",
    "timeout": "hang",
    "reset": "UNAVAILABLE",
}


def describe_call(call: FailedCall) -> dict[str, Any]:
    operation = {
        "path": "/grpc.health.v1.Health/Check",
        "idempotent": call.operation,
        "retry": RETRY,
        "timeouts": {"read_ms": 500 if call.failure == "timeout" else 20_000},
    }
    header = "Idempotency-Key" if call.key else None
    contract = {"idempotent": call.contract, "idempotency_header": header, "operations": [operation]}
    return {"reply": REPLIES[call.failure], "settings": {"contracts": {"api": contract}}}


@pytest.mark.long("sdks")
def test_a_call_is_repeated_as_the_table_says_and_as_its_caller(tmp_path: Path) -> None:
    calls = list_failed_calls(protocol=["grpc"])
    (tmp_path / "calls.json").write_text(json.dumps([describe_call(call) for call in calls]))
    classes = ("GrpcRepeats", "GrpcProvider", "ScriptedProvider")
    run_command(compile_program(min(SPRING_CLOUD_BY_BOOT), tmp_path, *classes), tmp_path)
    users = dict(zip(calls, json.loads((tmp_path / "users.json").read_text()), strict=True))
    assert users == {call: [f"user {number}"] * (1 + call.is_repeated) for number, call in enumerate(calls)}
