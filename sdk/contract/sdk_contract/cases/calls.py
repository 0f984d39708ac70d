"""How an SDK calls the provider."""

import socket
import time

from ..bench import LATE_S, PATIENCE_S, WITHIN_S, Bench, case, case_per_variant
from ..provider import Reply

DATE_FORMS = {
    "IMF-fixdate": "%a, %d %b %Y %H:%M:%S GMT",
    "RFC 850": "%A, %d-%b-%y %H:%M:%S GMT",
    "asctime": "%a %b %e %H:%M:%S %Y",
}


@case("calls")
def it_retries_as_often_and_as_late_as_stated(bench: Bench) -> None:
    bench.obey(retry={"max_retries": 2, "delays_ms": [100, 300]})
    bench.provider.default_reply = Reply(503)
    assert bench.call("POST")["status"] == 503
    first, second, third = (request.at for request in bench.provider.seen)
    assert 0.1 <= second - first < 0.1 + LATE_S and 0.3 <= third - second < 0.3 + LATE_S


@case("calls")
def a_status_that_is_not_listed_is_not_retried(bench: Bench) -> None:
    bench.obey()
    bench.provider.default_reply = Reply(418)
    assert bench.call()["status"] == 418
    assert len(bench.provider.seen) == 1


@case("calls")
def a_call_has_one_key_and_the_next_another(bench: Bench) -> None:
    bench.obey()
    bench.provider.will(500, 200)
    bench.call("POST")
    bench.call("POST")
    first, again, other = (request.headers.get("idempotency-key") for request in bench.provider.seen)
    assert first and first == again and other and other != first


@case("calls")
def a_key_of_the_caller_is_kept(bench: Bench) -> None:
    bench.obey()
    bench.provider.will(500, 200)
    bench.call("POST", headers={"Idempotency-Key": "order-1"})
    assert [request.headers.get("idempotency-key") for request in bench.provider.seen] == ["order-1"] * 2


@case_per_variant("calls", ("500", "no answer", "a cut connection"))
def an_unsafe_call_without_a_key_is_not_repeated(bench: Bench, after: str) -> None:
    bench.obey(idempotent=False, timeouts={"read_ms": 1_000})
    bench.provider.default_reply = {
        "500": Reply(500),
        "no answer": Reply(after_s=3),
        "a cut connection": Reply(cut=True),
    }[after]
    bench.call("POST")
    assert len(bench.provider.seen) == 1, f"{len(bench.provider.seen)} requests"


@case("calls")
def retry_after_is_waited_for(bench: Bench) -> None:
    bench.obey()
    bench.provider.will(Reply(429, {"Retry-After": "1"}), 200)
    assert bench.call("POST")["status"] == 200
    assert 1.0 <= bench.provider.seen[1].at - bench.provider.seen[0].at < 1.0 + LATE_S


@case("calls")
def a_fraction_in_retry_after_is_rounded_up(bench: Bench) -> None:
    bench.obey()
    bench.provider.will(Reply(429, {"Retry-After": "0.5"}), 200)
    assert bench.call()["status"] == 200
    assert 1.0 <= bench.provider.seen[1].at - bench.provider.seen[0].at < 1.0 + LATE_S


@case_per_variant("calls", DATE_FORMS)
def a_retry_after_date_is_read_as_utc(bench: Bench, form: str) -> None:
    bench.obey()
    for offset_s, status in ((-600, 200), (600, 429)):
        date = time.strftime(DATE_FORMS[form], time.gmtime(time.time() + offset_s))
        bench.provider.will(Reply(429, {"Retry-After": date}), 200)
        assert bench.call()["status"] == status, "only a date within the total time is waited for"


@case("calls")
def a_slow_failure_does_not_shorten_the_next_attempt(bench: Bench) -> None:
    bench.obey(retry={"max_retries": 1, "attempt_timeout_ms": 2_000})
    bench.provider.will(Reply(500, after_s=1.3), Reply(after_s=0.9))
    assert bench.call().get("status") == 200


@case_per_variant("calls", ("3600", "3600.25", "9" * 20))
def a_retry_after_beyond_the_total_time_ends_the_call(bench: Bench, seconds: str) -> None:
    bench.obey()
    bench.provider.default_reply = Reply(429, {"Retry-After": seconds})
    began = time.monotonic()
    assert bench.call()["status"] == 429
    assert time.monotonic() - began < LATE_S and len(bench.provider.seen) == 1


@case_per_variant("calls", ("400", "403", "404", "409", "422"))
def what_the_error_table_calls_final_is_not_repeated(bench: Bench, status: str) -> None:
    bench.obey(retry={"retry_on_statuses": [int(status), 500]})
    bench.provider.default_reply = Reply(int(status))
    assert bench.call()["status"] == int(status)
    assert len(bench.provider.seen) == 1


@case("calls", "credentials")
def credentials_are_refreshed_once(bench: Bench) -> None:
    bench.publish(1, retry={"max_retries": 0})
    bench.start(credentials=["old", "new", "newest"])
    bench.provider.tokens = {"new"}
    assert bench.call("POST")["status"] == 200
    assert [request.headers["authorization"] for request in bench.provider.seen] == ["Bearer old", "Bearer new"]
    bench.provider.tokens = set()
    assert bench.call("POST")["status"] == 401
    assert len(bench.provider.seen) == 4


@case("calls")
def no_first_byte_in_time_is_retried(bench: Bench) -> None:
    bench.obey(timeouts={"read_ms": 1_000})
    bench.provider.will(Reply(after_s=3), 200)
    began = time.monotonic()
    assert bench.call()["status"] == 200
    assert 1 <= bench.provider.seen[1].at - began < 1 + LATE_S


@case("calls")
def a_cut_connection_is_retried(bench: Bench) -> None:
    bench.obey()
    bench.provider.will(Reply(cut=True), 200)
    assert bench.call()["status"] == 200


@case("calls")
def a_dripping_body_ends_with_the_attempt(bench: Bench) -> None:
    bench.obey(retry={"max_retries": 0, "attempt_timeout_ms": 300})
    bench.provider.default_reply = Reply(drip_s=0.05, body=b"x" * 200)
    began = time.monotonic()
    assert bench.call()["error"] == "timeout"
    assert time.monotonic() - began < 0.3 + LATE_S


@case("calls")
def the_total_time_bounds_all_attempts(bench: Bench) -> None:
    timeouts = {"read_ms": 200, "total_ms": 500}
    bench.obey(retry={"max_retries": 10, "delays_ms": [10]}, timeouts=timeouts)
    bench.provider.default_reply = Reply(after_s=3)
    began = time.monotonic()
    assert bench.call()["error"] == "timeout"
    assert time.monotonic() - began < 0.5 + LATE_S


@case("calls")
def the_breaker_opens_and_a_trial_closes_it(bench: Bench) -> None:
    breaker = {"minimum_calls": 4, "failure_percent": 50, "open_seconds": 1}
    bench.obey(circuit_breaker=breaker, retry={"max_retries": 0})
    bench.provider.will(200, 200, 500, 500)
    for _ in range(4):
        bench.call()
    assert bench.call()["error"] == "circuit_open"
    assert len(bench.provider.seen) == 4
    time.sleep(1.05)
    assert bench.call()["status"] == 200
    assert bench.state()["breakers"]["payments-api"] == "closed"


@case("calls")
def the_breaker_closes_only_after_all_its_trials(bench: Bench) -> None:
    breaker = {"minimum_calls": 2, "open_seconds": 2, "half_open_calls": 5}
    bench.obey(circuit_breaker=breaker, retry={"max_retries": 1})
    bench.provider.will(500, 500)
    bench.call()
    bench.wait_until(PATIENCE_S, lambda: bench.state()["breakers"]["payments-api"] == "half_open", "the trials begin")
    states = []
    for _ in range(5):
        assert bench.call()["status"] == 200
        states.append(bench.state()["breakers"]["payments-api"])
    assert states == ["half_open"] * 4 + ["closed"]


@case("calls")
def a_failed_trial_opens_it_again(bench: Bench) -> None:
    bench.obey(circuit_breaker={"minimum_calls": 1, "open_seconds": 1}, retry={"max_retries": 5})
    bench.provider.default_reply = Reply(500)
    bench.call()
    assert len(bench.provider.seen) == 1, "an open breaker ends the retries as well"
    time.sleep(1.05)
    bench.call()
    assert len(bench.provider.seen) == 2
    assert bench.call()["error"] == "circuit_open"


@case("calls")
def neither_429_nor_404_counts_in_the_breaker(bench: Bench) -> None:
    bench.obey(circuit_breaker={"minimum_calls": 2}, retry={"max_retries": 0})
    bench.provider.will(404, 429, 429, 404)
    for _ in range(4):
        bench.call()
    assert bench.call()["status"] == 200


@case("calls")
def a_breaker_is_forced_open_and_closed(bench: Bench) -> None:
    bench.obey()
    bench.listening()
    bench.publish(2, circuit_breaker={"forced": "open"})
    bench.wait_until(WITHIN_S, lambda: bench.state()["release"] == 2, "release 2")
    assert bench.call()["error"] == "circuit_open" and bench.provider.seen == []
    time.sleep(0.5)
    bench.publish(3, circuit_breaker={"forced": "closed", "minimum_calls": 1}, retry={"max_retries": 0})
    bench.wait_until(WITHIN_S, lambda: bench.state()["release"] == 3, "release 3")
    bench.provider.default_reply = Reply(500)
    for _ in range(5):
        assert bench.call()["status"] == 500


@case("calls")
def a_full_limit_sends_nothing(bench: Bench) -> None:
    bench.obey(rate_limit={"requests_per_minute": 2})
    assert [bench.call().get("status") for _ in range(2)] == [200, 200]
    assert bench.call()["error"] == "limit_reached"
    assert len(bench.provider.seen) == 2


@case("calls")
def a_limit_that_waits_waits(bench: Bench) -> None:
    bench.obey(rate_limit={"burst_per_second": 1, "burst_action": "wait"})
    began = time.monotonic()
    bench.call()
    assert bench.call()["status"] == 200
    assert 0.95 <= bench.provider.seen[1].at - began < 0.95 + LATE_S


@case("calls", "context")
def ids_and_traces_are_passed_on(bench: Bench) -> None:
    bench.obey()
    trace = "4bf92f3577b34da6a3ce929d0e0e4736"
    bench.provider.will(500, 200)
    bench.call(context={"request_id": "r-1", "traceparent": f"00-{trace}-00f067aa0ba902b7-01"})
    for seen in bench.provider.seen:
        assert seen.headers["x-request-id"] == "r-1"
        assert seen.headers["traceparent"].split("-")[1] == trace
    bench.call()
    assert bench.provider.seen[-1].headers["x-request-id"] != "r-1"


@case("calls", "context")
def a_trace_of_zeros_is_replaced_and_a_later_version_is_read(bench: Bench) -> None:
    bench.obey()
    for parent in (f"00-{'0' * 32}-{'1' * 16}-01", f"01-{'a' * 32}-{'1' * 16}-00-more"):
        bench.call(context={"traceparent": parent})
    replaced, continued = (seen.headers["traceparent"] for seen in bench.provider.seen)
    assert "0" * 32 not in replaced
    assert continued.startswith(f"00-{'a' * 32}-") and continued.endswith("-00")


@case("calls")
def a_body_that_is_cut_short_is_retried(bench: Bench) -> None:
    bench.obey()
    bench.provider.will(Reply(truncate=True), 200)
    assert bench.call()["status"] == 200
    assert len(bench.provider.seen) == 2


@case("calls")
def an_unsafe_call_is_repeated_if_there_was_no_connection(bench: Bench) -> None:
    # The port stays bound, so that the server of another case can't get it.
    with socket.socket() as closed_port:
        closed_port.bind(("127.0.0.1", 0))
        endpoint = f"http://127.0.0.1:{closed_port.getsockname()[1]}"
        bench.obey(endpoint=endpoint, idempotent=False, circuit_breaker={"minimum_calls": 3, "open_seconds": 60})
        assert bench.call("POST")["error"] == "network"
    assert bench.state()["breakers"]["payments-api"] == "open", "three attempts open the breaker"


@case("calls")
def a_new_endpoint_is_used_with_its_path(bench: Bench) -> None:
    bench.obey()
    bench.call(path="/payments")
    bench.change(2, endpoint=f"{bench.provider.url}/v2")
    bench.call(path="/payments?page=2")
    assert [seen.path for seen in bench.provider.seen] == ["/payments", "/v2/payments?page=2"]


@case("calls")
def an_open_breaker_stays_open_when_its_settings_change(bench: Bench) -> None:
    bench.obey(circuit_breaker={"minimum_calls": 1, "open_seconds": 60})
    bench.provider.will(500)
    bench.call()
    bench.change(2, circuit_breaker={"minimum_calls": 2, "open_seconds": 90})
    assert bench.call()["error"] == "circuit_open"
    bench.change(3, circuit_breaker={"minimum_calls": 2, "open_seconds": 1})
    bench.wait_until(PATIENCE_S, lambda: bench.call().get("status") == 200, "a trial after the shorter time")


@case("calls")
def a_limit_keeps_its_count_when_it_changes(bench: Bench) -> None:
    bench.obey(rate_limit={"daily_quota": 1})
    bench.call()
    bench.change(2, rate_limit={"daily_quota": 2})
    assert [bench.call().get("error") for _ in range(2)] == [None, "limit_reached"]
