"""A duplicate of an attempt that got no answer is no proof that the work was done."""

import socket
import threading

from ..bench import Bench, case, case_per_variant
from ..provider import Provider, Reply

UNANSWERED: dict[str, list[Reply | int]] = {
    "a timeout": [Reply(after_s=3)],
    "a reset": [Reply(cut=True)],
    "a reset and then 503": [Reply(cut=True), 503],
    "502": [502],
    "504": [504],
}
ANSWERED: dict[str, list[Reply | int]] = {"nothing": [], "429": [429], "500": [500], "503": [503]}
RETRY = {"retry_on_statuses": [429, 500, 502, 503, 504]}
WARNING = "the outcome is unknown"


@case_per_variant("calls", UNANSWERED, "unknown_outcomes")
def a_duplicate_has_an_unknown_outcome_after(bench: Bench, earlier: str) -> None:
    bench.obey(retry=RETRY, timeouts={"read_ms": 1_500})
    bench.provider.will(*UNANSWERED[earlier], 409, 409)
    answer = bench.call("POST")
    assert (answer.get("status"), answer.get("is_outcome_unknown")) == (409, True), answer
    assert len(bench.provider.seen) == len(UNANSWERED[earlier]) + 1
    assert not bench.call("POST").get("is_outcome_unknown")


@case_per_variant("calls", ANSWERED, "unknown_outcomes")
def a_duplicate_has_a_known_outcome_after(bench: Bench, earlier: str) -> None:
    bench.obey(retry=RETRY)
    bench.provider.will(*ANSWERED[earlier], 409)
    answer = bench.call("POST")
    assert answer.get("status") == 409 and not answer.get("is_outcome_unknown"), answer


@case("calls", "unknown_outcomes")
def a_duplicate_has_a_known_outcome_after_a_refused_connection(bench: Bench) -> None:
    has_ended = threading.Event()

    def serve_later(port: int) -> None:
        has_ended.wait(0.5)
        with Provider(port) as provider:
            provider.default_reply = Reply(409)
            has_ended.wait()

    # A socket that doesn't listen refuses connections, and keeps other cases from getting its port.
    with socket.socket() as reserved:
        reserved.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        reserved.bind(("127.0.0.1", 0))
        port = reserved.getsockname()[1]
        bench.obey(endpoint=f"http://127.0.0.1:{port}", retry={"max_retries": 3, "delays_ms": [1_000]})
        threading.Thread(target=serve_later, args=(port,), daemon=True).start()
        try:
            answer = bench.call("POST")
        finally:
            has_ended.set()
    assert answer.get("status") == 409 and not answer.get("is_outcome_unknown"), answer


@case("calls", "unknown_outcomes")
def only_a_duplicate_has_an_unknown_outcome(bench: Bench) -> None:
    bench.obey()
    bench.provider.will(Reply(cut=True), 201, Reply(cut=True), 422)
    answers = [bench.call("POST") for _ in range(2)]
    assert [answer.get("status") for answer in answers] == [201, 422]
    assert not any(answer.get("is_outcome_unknown") for answer in answers)


# Not among the calls, which are repeated with clients whose warnings a harness can't collect.
@case("reports", "unknown_outcomes", "warnings")
def an_unknown_outcome_causes_a_warning(bench: Bench) -> None:
    bench.obey()
    bench.provider.will(409, Reply(cut=True), 409)
    counts = []
    for _ in range(2):
        bench.call("POST")
        counts.append(sum(WARNING in warning for warning in bench.state()["warnings"]))
    assert counts == [0, 1]
