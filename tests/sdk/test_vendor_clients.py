"""The examples for vendors' clients and mocks run, and a library's own retries cause one warning."""

import re
from typing import Any

import openai
import pytest
import stripe
from integration_registry import OfflineRegistry
from sdk_contract.provider import Provider, Reply

from server.places import PROJECT

PAGES = "".join((PROJECT / "docs/services" / name).read_text("utf-8") for name in ("vendor-clients.md", "test.md"))
CALLS = {"import openai": "models.list()", "import stripe": "shop.v1.customers.list()"}
RETRY = {"max_retries": 2, "retry_on_statuses": [503], "delays_ms": [1]}


def find_example(words: str) -> str:
    examples: list[str] = re.findall(r"```python\n(.*?)```", PAGES, re.DOTALL)
    [example] = [example for example in examples if words in example]
    return example


@pytest.mark.parametrize("library", CALLS)
@pytest.mark.parametrize(("retries", "attempts", "warnings"), [(0, 3, 0), (1, 6, 1)])
def test_a_vendors_own_retries_multiply_the_attempts_and_cause_a_warning(
    library: str, retries: int, attempts: int, warnings: int, caplog: pytest.LogCaptureFixture
) -> None:
    with Provider() as provider:
        provider.default_reply = Reply(503, body=b'{"error": {"message": "busy"}}')
        registry = OfflineRegistry({"orders": {"contracts": {"payments-api": {"retry": RETRY}}}})
        names: dict[str, Any] = {"integration": registry.integration("orders"), "key": "none", "url": provider.url}
        exec(find_example(library).replace("retries=0", f"retries={retries}"), names)
        with pytest.raises((openai.InternalServerError, stripe.APIError)):
            exec(CALLS[library], names)
        (names.get("http_client") or names["models"]._client).close()
    assert (len(provider.seen), caplog.text.count("retries by itself")) == (attempts, warnings)


def test_the_example_for_mocks_runs() -> None:
    names: dict[str, Any] = {}
    exec(find_example("import responses"), names)
    assert names["integration"].outlet("payments-api").line.counters()["retries"] == 1
