"""Each released SDK accepts "Retry queries, never mutations" with its error codes."""

import json
from collections import Counter

import pytest
from sdk_contract.provider import Provider, Reply

from tests.sdk.graphql.shop import RETRY, build_settings
from tests.sdk.languages import run_command
from tests.sdk.released.checkouts import COMMITS

NO = {"retries_only_queries": None, "idempotent": False, "policy": {"retry": RETRY}}
ERRORS = [{"status": "200", "code": "CARD_DECLINED", "action": "fix_request"}]
"""Its code is served under a key that released SDKs don't know."""
READING_RELEASES = list(COMMITS)[list(COMMITS).index("0.10.0") :]


def count_requests(command, folder, **changes):
    with Provider() as provider:
        provider.default_reply = Reply(503)
        base_urls = [{"environment": "production", "url": provider.url}]
        settings = build_settings(name="usual", base_urls=base_urls, **changes)
        run_command([*command, json.dumps(settings)], folder)
    return Counter(request.method for request in provider.seen)


@pytest.mark.parametrize("release", [release for release in COMMITS if release not in READING_RELEASES])
@pytest.mark.parametrize("language", ["python", "node", "java"])
def test_an_sdk_that_reads_no_graphql_repeats_as_for_no(build_command, tmp_path, language, release):
    command = build_command("calls", language, release)
    with_choice = count_requests(command, tmp_path, errors=ERRORS)
    assert with_choice["POST"] > 0
    assert with_choice == count_requests(command, tmp_path, **NO)


@pytest.mark.parametrize("release", READING_RELEASES)
@pytest.mark.parametrize("language", ["python", "node", "java"])
def test_an_sdk_that_reads_graphql_accepts_error_codes(build_command, tmp_path, language, release):
    command = build_command("calls", language, release)
    with_codes = count_requests(command, tmp_path, errors=ERRORS)
    assert with_codes["POST"] > 0
    assert with_codes == count_requests(command, tmp_path)
