"""Each released SDK accepts "Retry queries, never mutations", and repeats as it does for "No"."""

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


@pytest.mark.parametrize("release", COMMITS)
@pytest.mark.parametrize("language", ["python", "node", "java"])
def test_a_released_sdk_repeats_as_for_no(build_command, tmp_path, language, release):
    def count_requests(**changes):
        with Provider() as provider:
            provider.default_reply = Reply(503)
            base_urls = [{"environment": "production", "url": provider.url}]
            settings = build_settings(name="usual", base_urls=base_urls, errors=ERRORS, **changes)
            run_command([*build_command("calls", language, release), json.dumps(settings)], tmp_path)
        return Counter(request.method for request in provider.seen)

    with_choice = count_requests()
    assert with_choice["POST"] > 0
    assert with_choice == count_requests(**NO)
