"""An SDK says whether its calls follow the signed URL, and tells no more of another URL than its origin."""

import json

from ..bench import PATIENCE_S, Bench, case, case_per_variant
from ..provider import Provider


def read_own_urls(bench: Bench) -> object:
    bench.harness.query("stop")
    assert "secret" not in json.dumps(bench.registry.reports)
    return bench.get_last_report().get("own_urls", {})


def start_with_own_url(bench: Bench, *, signed: str | None, own: str) -> None:
    bench.publish(1, endpoint=signed)
    bench.start(wait_s=PATIENCE_S, base_url=own)


@case("urls")
def a_client_that_follows_the_signed_url_reports_none(bench: Bench) -> None:
    bench.obey()
    with Provider() as storage:
        for path in (f"{storage.url}/secret", "/payments", f"{storage.url}/secret"):
            bench.call(path=path)
    assert read_own_urls(bench) == {}


OWN_PATHS = {
    "the signed one": ("/v1", "/v1", False),
    "the signed one with a slash": ("/v1/", "/v1", False),
    "one below the signed one": ("", "/secret", False),
    "another version": ("/v1", "/secret", True),
    "a longer name": ("/v1", "/v10", True),
}


@case_per_variant("urls", OWN_PATHS, "base_url")
def an_own_url_is_compared_with_the_signed_one(bench: Bench, own: str) -> None:
    signed_path, own_path, differs = OWN_PATHS[own]
    start_with_own_url(bench, signed=bench.provider.url + signed_path, own=bench.provider.url + own_path)
    assert bench.call(path="/payments?key=secret")["status"] == 200
    assert read_own_urls(bench) == {"payments-api": {"origin": bench.provider.url, "differs": differs}}


@case("urls", "base_url")
def an_own_url_differs_once_the_provider_has_moved(bench: Bench) -> None:
    start_with_own_url(bench, signed=bench.provider.url, own=bench.provider.url)
    bench.call(path="/payments")
    bench.change(2, endpoint="https://moved.example.com")
    assert read_own_urls(bench) == {"payments-api": {"origin": bench.provider.url, "differs": True}}


@case("urls", "base_url")
def an_own_url_differs_from_no_signed_one(bench: Bench) -> None:
    start_with_own_url(bench, signed=None, own=bench.provider.url)
    bench.call(path="/payments")
    assert read_own_urls(bench) == {"payments-api": {"origin": bench.provider.url, "differs": False}}


@case("urls", "base_url")
def a_call_to_another_host_does_not_hide_those_to_the_signed_url(bench: Bench) -> None:
    start_with_own_url(bench, signed=bench.provider.url, own=bench.provider.url)
    with Provider() as storage:
        bench.call(path="/payments")
        bench.call(path=f"{storage.url}/secret")
    assert read_own_urls(bench) == {"payments-api": {"origin": bench.provider.url, "differs": False}}


@case("urls")
def whole_urls_are_own_urls(bench: Bench) -> None:
    bench.obey(endpoint="https://moved.example.com")
    bench.call(path=f"{bench.provider.url}/secret?key=secret")
    assert read_own_urls(bench) == {"payments-api": {"origin": bench.provider.url, "differs": True}}


@case("urls")
def a_login_in_a_url_is_not_reported(bench: Bench) -> None:
    """Not every library sends such a call."""
    bench.obey(endpoint="https://moved.example.com")
    bench.call(path=bench.provider.url.replace("//", "//secret:secret@"))
    assert read_own_urls(bench) in ({}, {"payments-api": {"origin": bench.provider.url, "differs": True}})
