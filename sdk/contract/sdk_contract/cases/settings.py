"""Which settings an SDK uses, and how it follows changes."""

import json
import time
from collections.abc import Callable
from dataclasses import replace
from itertools import pairwise
from typing import Any

from ..bench import PATIENCE_S, WITHIN_S, Bench, case, case_per_variant
from ..registry import INTEGRATION, TOKEN, Edge, Key, Release, compressing


@case("settings")
def the_release_in_force_is_obeyed(bench: Bench) -> None:
    bench.obey(retry={"max_retries": 0})
    bench.provider.will(500, 200)
    assert bench.call()["status"] == 500


@case("settings")
def the_etag_is_sent_and_304_changes_nothing(bench: Bench) -> None:
    release = bench.publish(1)
    bench.start()
    bench.listening()
    bench.registry.cut_streams()
    bench.wait_until(5, lambda: bench.registry.asked[-1][1:] == (release.etag, 304), "a conditional question")
    assert bench.state()["release"] == 1


@case("settings", "warnings")
def a_retirement_is_logged_once(bench: Bench) -> None:
    def count_warnings() -> int:
        return sum("the integration is retired" in warning for warning in bench.state()["warnings"])

    release = bench.publish(1)
    bench.start()
    bench.listening()
    assert count_warnings() == 0
    release.more["X-Settings-Retired"] = INTEGRATION
    bench.registry.cut_streams()
    bench.wait_until(5, lambda: count_warnings() > 0, "a warning after 304")
    bench.listening()
    bench.registry.serve(replace(bench.registry.release(2), more=release.more))
    bench.wait_until(5, lambda: bench.state()["release"] == 2, "release 2")
    assert count_warnings() == 1


@case("settings")
def a_change_is_obeyed_within_a_second(bench: Bench) -> None:
    bench.obey()
    bench.listening()
    bench.publish(2)
    bench.wait_until(WITHIN_S, lambda: bench.state()["release"] == 2, "release 2")


@case("settings")
def an_ended_stream_is_reopened_after_the_registrys_delay(bench: Bench) -> None:
    bench.registry.retry_ms = 3_000
    bench.obey()
    bench.listening()
    time.sleep(0.2)
    streams = bench.registry.streams
    bench.registry.cut_streams()
    time.sleep(2.5)
    assert bench.registry.streams == streams, "it connected again too soon"
    bench.wait_until(3, lambda: bench.registry.streams > streams, "the next stream")
    bench.publish(2)
    bench.wait_until(WITHIN_S, lambda: bench.state()["release"] == 2, "release 2")


INVALID_RESPONSES: dict[str, Callable[[Release], Release]] = {
    "a page of HTML": lambda release: replace(release, body=b"<h1>Hello</h1>", content_type="text/html"),
    "HTML that says it is JSON": lambda release: replace(release, body=b"<h1>Hello</h1>"),
    "a body cut short": lambda release: replace(release, truncate=True),
    "a wrong hash": lambda release: replace(release, body=release.body.replace(b"5000", b"5001")),
    "a wrong signature": lambda release: replace(release, signature=Key().sign(release.body)),
    "no signature": lambda release: replace(release, signature="", key_id=""),
    "an error": lambda release: replace(release, status=500),
}


@case_per_variant("settings", INVALID_RESPONSES)
def what_is_no_genuine_release_changes_nothing(bench: Bench, variant: str) -> None:
    bench.obey()
    bench.listening()
    bench.registry.serve(
        INVALID_RESPONSES[variant](bench.registry.release(2, endpoint=bench.provider.url, retry={"max_retries": 0}))
    )
    time.sleep(0.6)
    assert bench.state()["release"] == 1
    bench.provider.will(500, 200)
    assert bench.call()["status"] == 200


PROXIES: dict[str, Edge] = {
    "which removes the ETag": compressing(lambda etag: ""),
    "which marks the ETag": compressing(lambda etag: f'{etag[:-1]}-gzip"'),
    "which weakens the ETag": compressing(lambda etag: f"W/{etag}"),
    "unasked": compressing(lambda etag: f"W/{etag}", always=True),
}


@case_per_variant("settings", PROXIES)
def settings_arrive_through_a_proxy_that_compresses(bench: Bench, proxy: str) -> None:
    bench.registry.edge = PROXIES[proxy]
    bench.obey()
    bench.listening()
    bench.publish(2)
    bench.wait_until(WITHIN_S, lambda: bench.state()["release"] == 2, "release 2")


UNSAFE: dict[str, dict[str, Any]] = {
    "retries without end": {"retry": {"max_retries": 1_000}},
    "a wait below nothing": {"retry": {"delays_ms": [-5]}},
    "no time at all": {"timeouts": {"total_ms": 0}},
    "a breaker at 0 percent": {"circuit_breaker": {"failure_percent": 0}},
    "a number as text": {"retry": {"max_retries": "3"}},
    "true for a number": {"retry": {"max_retries": True}},
}


@case_per_variant("settings", UNSAFE)
def an_unsafe_value_is_refused_though_it_is_signed(bench: Bench, value: str) -> None:
    bench.obey()
    bench.listening()
    bench.publish(2, **UNSAFE[value])
    time.sleep(0.6)
    assert bench.state()["release"] == 1


@case("settings")
def a_lower_number_is_refused_unless_the_epoch_rose(bench: Bench) -> None:
    bench.publish(7)
    bench.start()
    bench.listening()
    bench.publish(3)
    time.sleep(0.6)
    assert bench.state()["release"] == 7
    bench.publish(4, epoch=2)
    # The refused response may have made the SDK back off, for a minute at most.
    bench.wait_until(62, lambda: bench.state()["release"] == 4, "release 4 of the new epoch")


@case("settings")
def the_settings_of_another_integration_are_refused(bench: Bench) -> None:
    bench.obey()
    bench.listening()
    bench.registry.serve(bench.registry.release(2, integration="other", endpoint=bench.provider.url))
    time.sleep(0.6)
    assert bench.state()["release"] == 1


@case("settings")
def without_the_registry_it_goes_on(bench: Bench) -> None:
    bench.obey()
    bench.registry.stop()
    time.sleep(0.3)
    bench.provider.will(500, 200)
    assert bench.call()["status"] == 200
    assert bench.state()["release"] == 1


@case("settings")
def without_the_registry_it_starts_from_the_last_good_settings(bench: Bench) -> None:
    bench.obey(retry={"max_retries": 0})
    bench.harness.query("stop")
    bench.registry.stop()
    bench.start()
    assert bench.state()["release"] == 1
    bench.provider.will(500, 200)
    assert bench.call()["status"] == 500


@case("settings")
def a_spoiled_file_of_last_good_settings_is_not_believed(bench: Bench) -> None:
    bench.obey()
    bench.harness.query("stop")
    bench.registry.stop()
    spoiled = 0
    for path in (entry for entry in bench.folder.rglob("*") if entry.is_file()):
        original = path.read_bytes()
        path.write_bytes(original.replace(b"5000", b"9000"))
        spoiled += path.read_bytes() != original
    assert spoiled, "the last good settings are in no file of cache_dir"
    bench.start(wait_s=0)
    assert bench.state()["release"] is None


@case("settings")
def a_registry_that_comes_up_later_is_found(bench: Bench) -> None:
    bench.registry.stop()
    bench.start(wait_s=0)
    assert bench.state()["release"] is None
    bench.publish(1)
    bench.registry.start()
    # On a slow machine, a second request may have failed, after which the SDK backs off for a minute at most.
    bench.wait_until(62, lambda: bench.state()["release"] == 1, "release 1")


@case("settings")
def an_error_at_the_start_is_tried_again(bench: Bench) -> None:
    bench.publish(1)
    bench.registry.statuses.append(503)
    bench.start(wait_s=0)
    bench.wait_for_release(1)


@case("settings", "clock")
def an_ill_registry_is_asked_less_and_less_often(bench: Bench) -> None:
    bench.publish(1)
    bench.start(clock=True)
    bench.registry.status = 503
    gaps = _measure_gaps(bench, 900)
    assert max(gaps) > 30, f"it waited {max(gaps)} s at most"
    assert all(gap <= 61 for gap in gaps), "once a minute is the least"
    assert len(gaps) <= 60, f"it asked {len(gaps)} times in 15 minutes"
    bench.registry.status = None
    _measure_gaps(bench, 100)
    bench.registry.status = 503
    assert min(_measure_gaps(bench, 250)) <= 4, "after a good answer it starts small again"


@case("settings")
def a_newline_after_the_token_does_not_matter(bench: Bench) -> None:
    bench.publish(1)
    bench.start(token=f"{TOKEN}\n")
    assert bench.state()["release"] == 1


@case("settings")
def a_refused_token_takes_nothing_away(bench: Bench) -> None:
    bench.obey()
    bench.listening()
    bench.registry.status = 401
    bench.registry.cut_streams()
    time.sleep(0.5)
    assert bench.state()["release"] == 1 and bench.call()["status"] == 200


@case("settings", "public_keys")
def with_pinned_keys_no_other_key_is_believed(bench: Bench) -> None:
    pinned, new = dict(bench.registry.keys), Key()
    bench.publish(1)
    bench.start(public_keys=pinned)
    bench.listening()
    bench.registry.keys[new.id] = new.public
    bench.publish(2, key=new)
    time.sleep(0.6)
    assert bench.state()["release"] == 1


@case("settings", "listeners")
def a_listener_is_called_once_per_change_even_if_another_fails(bench: Bench) -> None:
    bench.obey()
    bench.change(2)
    bench.change(3)
    bench.wait_until(PATIENCE_S, lambda: bench.state()["changes"] == [[1, 2], [2, 3]], "both changes")


@case_per_variant("settings", ("any key", "another key pinned"), "files", "public_keys")
def a_bootstrap_file_is_verified_and_used(bench: Bench, trusted: str) -> None:
    release, other = bench.publish(4), Key()
    bench.registry.stop()
    folder = bench.folder / "bootstrap"
    folder.mkdir()
    content = {"format": 1, "origin": bench.registry.url, "keys": bench.registry.keys, "body": release.body.decode()}
    content |= {"etag": release.etag, "key_id": release.key_id, "signature": release.signature}
    (folder / f"{INTEGRATION}.json").write_text(json.dumps(content))
    pinned = {} if trusted == "any key" else {"public_keys": {other.id: other.public}}
    bench.start(bootstrap_dir=str(folder), wait_s=0, **pinned)
    assert bench.state()["release"] == (None if pinned else 4)


@case("settings")
def a_new_signing_key_is_fetched(bench: Bench) -> None:
    bench.obey()
    new = Key()
    bench.registry.keys[new.id] = new.public
    bench.change(2, key=new)


@case("settings")
def a_cache_that_cannot_be_written_does_not_matter(bench: Bench) -> None:
    (bench.folder / "file").touch()
    bench.publish(1)
    bench.start(cache_dir=str(bench.folder / "file" / "cache"))
    bench.change(2)


def _measure_gaps(bench: Bench, seconds: int) -> list[int]:
    """Return the seconds between requests for settings, while the SDK's clock advances by `seconds`."""
    asked_at = []
    for second in range(seconds):
        before = len(bench.registry.asked)
        bench.harness.query("skip", seconds=1)
        if len(bench.registry.asked) > before:
            asked_at.append(second)
    return [later - earlier for earlier, later in pairwise(asked_at)]
