"""An override ends on time in an instance that can't read its settings, and only there."""

import json
import time
from collections.abc import Callable
from datetime import UTC, datetime, timedelta
from typing import Any

from ..bench import LATE_S, PATIENCE_S, Bench, case, case_per_variant
from ..registry import CONTRACT, INTEGRATION, merge

DAY_S = 86_400
CUTS: dict[str, Callable[[Bench], object]] = {
    "unreachable": lambda bench: bench.registry.stop(),
    "503": lambda bench: setattr(bench.registry, "status", 503),
    "401": lambda bench: setattr(bench.registry, "status", 401),
    "403": lambda bench: setattr(bench.registry, "status", 403),
    "404": lambda bench: bench.registry.releases.clear(),
    "a refused release": lambda bench: bench.publish(2, retry={"max_retries": 1_000}),
}
CLOCKS = {"right": 0, "a day ahead": DAY_S, "a day behind": -DAY_S}


def _block_calls(bench: Bench, *, left_s: float, afterwards: dict[str, Any] | None = CONTRACT, number: int = 1) -> None:
    """Serve an override that has forced the breaker open for an hour, and has `left_s` to go."""
    now = datetime.now(UTC) + timedelta(seconds=bench.registry.clock_ahead_s)
    release = bench.registry.release(number, endpoint=bench.provider.url, circuit_breaker={"forced": "open"})
    expires_at = now + timedelta(seconds=left_s)
    override: dict[str, Any] = {"id": 6 + number, "reason": "An outage", "expires_at": expires_at.isoformat()}
    if afterwards:
        override["afterwards"] = {"contracts": {"payments-api": afterwards | {"endpoint": bench.provider.url}}}
    published_at = (now - timedelta(hours=1)).isoformat()
    document = json.loads(release.body) | {"override": override, "published_at": published_at}
    bench.registry.serve(bench.registry.signed(document))


def _start(bench: Bench) -> None:
    bench.start(clock=True, wait_s=PATIENCE_S)
    bench.listening()
    assert _is_blocked(bench)


def _skip(bench: Bench, seconds: int) -> None:
    bench.registry.clock_ahead_s += seconds
    bench.harness.query("skip", seconds=seconds)


def _is_blocked(bench: Bench) -> bool:
    return bench.call().get("error") == "circuit_open"


def _wait_for_end(bench: Bench, seconds: float = 2 * LATE_S) -> None:
    bench.wait_until(seconds, lambda: bench.call().get("status") == 200, "the override ends")


@case_per_variant("overrides", CUTS, "clock", "listeners")
def an_override_ends_without_the_registry(bench: Bench, cut: str) -> None:
    _block_calls(bench, left_s=120)
    _start(bench)
    CUTS[cut](bench)
    _skip(bench, 90)
    assert _is_blocked(bench), "it ended early"
    _skip(bench, 32)
    _wait_for_end(bench)
    _skip(bench, 600)
    bench.wait_until(PATIENCE_S, lambda: [1, 1] in bench.state()["changes"], "listeners hear of it")
    state = bench.state()
    assert (state["changes"].count([1, 1]), state["breakers"]) == (1, {"payments-api": "closed"}), state


@case_per_variant("overrides", ("between two polls", "while a request hangs"))
def an_override_ends_on_time(bench: Bench, moment: str) -> None:
    bench.obey()  # a process that has just started is slow
    bench.harness.query("stop")
    ends_at = time.monotonic() + 4
    _block_calls(bench, left_s=4)
    bench.start(wait_s=PATIENCE_S, cache_dir=str(bench.folder / "empty"))
    bench.listening()
    bench.registry.status = 503
    if moment == "while a request hangs":
        bench.publish(2)
        bench.wait_until(PATIENCE_S, lambda: bench.registry.asked[-1][2] == 503, "a failed request")
        bench.registry.answer_after_s = PATIENCE_S
    assert _is_blocked(bench) or time.monotonic() > ends_at
    time.sleep(max(0, ends_at - time.monotonic()))
    _wait_for_end(bench, 1 + 2 * LATE_S)


@case("overrides", "clock", "listeners")
def an_extended_override_lasts_until_its_new_end(bench: Bench) -> None:
    _block_calls(bench, left_s=120)
    _start(bench)
    _block_calls(bench, left_s=600, number=2)
    _skip(bench, 70)
    bench.wait_until(PATIENCE_S, lambda: [1, 2] in bench.state()["changes"], "the extension arrives")
    bench.registry.status = 503
    _skip(bench, 400)
    assert _is_blocked(bench), "it ended at its earlier time"
    _skip(bench, 132)
    _wait_for_end(bench)


@case("overrides", "clock")
def the_registry_decides_while_it_answers(bench: Bench) -> None:
    _block_calls(bench, left_s=120)
    _start(bench)
    _skip(bench, 200)
    assert _is_blocked(bench), "the registry still serves the override"
    bench.registry.status = 503
    _skip(bench, 70)
    _wait_for_end(bench)
    bench.registry.status = None
    _skip(bench, 70)
    bench.wait_until(2 * LATE_S, lambda: _is_blocked(bench), "the confirmed override applies again")


@case_per_variant("overrides", ("a day ahead", "a day behind"), "clock")
def an_override_ends_by_the_clock_of_the_registry(bench: Bench, clock: str) -> None:
    bench.registry.clock_ahead_s = CLOCKS[clock]
    _block_calls(bench, left_s=120)
    _start(bench)
    bench.registry.status = 503
    _skip(bench, 90)
    assert _is_blocked(bench), "it ended early"
    _skip(bench, 32)
    _wait_for_end(bench)


@case_per_variant("overrides", CLOCKS, "clock")
def an_override_from_the_cache_ends_on_time(bench: Bench, clock: str) -> None:
    bench.registry.clock_ahead_s = CLOCKS[clock]
    _block_calls(bench, left_s=120)
    _start(bench)
    bench.registry.stop()
    bench.start(clock=True)
    _skip(bench, 90)
    assert _is_blocked(bench), "it ended early"
    _skip(bench, 32)
    _wait_for_end(bench)


@case("overrides")
def an_expired_override_from_the_cache_blocks_no_call(bench: Bench) -> None:
    _block_calls(bench, left_s=-60)
    bench.start(wait_s=PATIENCE_S)
    assert _is_blocked(bench)
    bench.registry.stop()
    bench.start()
    assert bench.call().get("status") == 200


@case_per_variant("overrides", ("absent", "out of bounds"), "clock")
def an_override_stays_if_what_follows_is_unusable(bench: Bench, variant: str) -> None:
    afterwards = None if variant == "absent" else merge(CONTRACT, {"retry": {"max_retries": 1_000}})
    _block_calls(bench, left_s=120, afterwards=afterwards)
    _start(bench)
    bench.registry.status = 503
    _skip(bench, 600)
    assert _is_blocked(bench)


def _write_bootstrap_file(bench: Bench) -> str:
    """Return a folder with the served release."""
    release = bench.registry.releases[INTEGRATION]
    content = {"format": 1, "origin": bench.registry.url, "keys": bench.registry.keys, "body": release.body.decode()}
    content |= {"etag": release.etag, "key_id": release.key_id, "signature": release.signature}
    folder = bench.folder / "bootstrap"
    folder.mkdir()
    (folder / f"{INTEGRATION}.json").write_text(json.dumps(content))
    return str(folder)


@case("overrides", "files", "clock")
def an_override_in_a_bootstrap_file_waits_for_the_registry(bench: Bench) -> None:
    _block_calls(bench, left_s=1_800)
    bench.registry.status = 503
    bench.start(bootstrap_dir=_write_bootstrap_file(bench), clock=True, wait_s=PATIENCE_S)
    assert bench.call().get("status") == 200, "the override may have been ended since the file was written"
    bench.registry.status = None
    _skip(bench, 70)
    bench.wait_until(PATIENCE_S, lambda: _is_blocked(bench), "the confirmed override applies")
    bench.registry.status = 503
    _skip(bench, 70)
    bench.wait_until(PATIENCE_S, lambda: bench.registry.asked[-1][2] == 503, "a failed request")
    assert _is_blocked(bench), "it ended early"


@case("overrides", "files")
def a_bootstrap_file_does_not_end_the_override_in_the_cache(bench: Bench) -> None:
    _block_calls(bench, left_s=1_800)
    bench.start(wait_s=PATIENCE_S)
    bench.harness.query("stop")
    bench.registry.status = 503
    bench.start(bootstrap_dir=_write_bootstrap_file(bench), wait_s=PATIENCE_S)
    assert _is_blocked(bench)
