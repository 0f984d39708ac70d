"""The SDKs can't import the registry's list of features, so each copy of it is compared with that list."""

import re
from pathlib import Path

import pytest

from registry.delivery.features import GRANTS, GRAPHQL_ALWAYS, MESSAGE_RETRIES, ROLLOUTS, SETTINGS

PROJECT = Path(__file__).parents[3]
FEATURES = {ROLLOUTS, GRANTS, *SETTINGS}


def read_names(path: str, start: str, end: str) -> set[str]:
    passage = (PROJECT / path).read_text(encoding="utf-8").partition(start)[2].partition(end)[0]
    return set(re.findall("[a-z_-]+", " ".join(re.findall('["`](.*?)["`]', passage))))


@pytest.mark.parametrize(
    ("path", "start", "end"),
    [
        ("sdk/python/src/integration_registry/remote.py", "FEATURES =", ")"),
        ("sdk/node/src/remote.js", "FEATURES =", ";"),
        ("sdk/java/core/src/main/java/integrationregistry/Remote.java", "FEATURES =", ";"),
        ("api/releases/instances.py", "what the client obeys:", "."),
    ],
)
def test_the_sdks_and_the_api_name_exactly_the_known_features(path, start, end):
    assert read_names(path, start, end) == FEATURES | {GRAPHQL_ALWAYS, MESSAGE_RETRIES}


@pytest.mark.parametrize(
    ("path", "start", "end"),
    [
        ("sdk/contract/harness_python.py", "CAN =", "]"),
        ("sdk/node/test/harness.js", "CAN =", "]"),
        ("sdk/java/spring-boot-starter/src/test/java/integrationregistry/Harness.java", "CAN =", ";"),
        ("sdk/contract/README.md", "| `can` | adds |", "\n\n"),
    ],
)
def test_the_contract_is_tested_with_every_feature(path, start, end):
    assert read_names(path, start, end) >= FEATURES


def test_the_manual_names_every_setting():
    names = read_names("docs/reference/live-settings.md", "your client obeys:", ".")
    assert names == FEATURES - {ROLLOUTS} | {MESSAGE_RETRIES}
