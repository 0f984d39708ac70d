"""A route, field, command, variable or SDK name of the last release still exists, or a changelog names it."""

import gzip
import json
import re

import pytest

from api.openapi import build_description
from registry.support import released_api
from server.places import PROJECT
from tests.released.running import LAST_RELEASE
from tests.released.surface import RELEASED_NAMES, collect_surface, list_api_names, list_tasks

WORD = re.compile(r"[\w-]+")
CHANGELOGS = (PROJECT / "CHANGELOG.md", *PROJECT.glob("sdk/*/CHANGELOG.md"))


def list_announced_words(changelog):
    """Return the words that the entry of the next release has in code type."""
    entry = changelog.partition("\n## Unreleased\n")[2].partition("\n## ")[0]
    return set(WORD.findall(" ".join(re.findall(r"`([^`]+)`", entry))))


def list_unannounced(released_names, current_names, announced_words):
    """The first word that is gone has to be announced. So the name of a removed class covers its methods."""
    beginnings: set[tuple[str, ...]] = set()
    for name in current_names:
        words = tuple(WORD.findall(name))
        beginnings.update(words[:length] for length in range(1, len(words) + 1))
    unannounced = []
    for name in sorted(set(released_names) - set(current_names)):
        words = tuple(WORD.findall(name))
        length = 1
        while length < len(words) and words[:length] in beginnings:
            length += 1
        if words[length - 1] not in announced_words:
            unannounced.append(name)
    return unannounced


def test_each_name_of_the_last_release_exists_or_is_in_a_changelog():
    released, current = json.loads(RELEASED_NAMES.read_text()), collect_surface()
    description = gzip.decompress((released_api.FOLDER / f"{LAST_RELEASE}{released_api.ENDING}").read_bytes())
    released["API"] = list(list_api_names(json.loads(description)))
    current["API"] = list(list_api_names(build_description()))
    announced_words = set()
    for changelog in CHANGELOGS:
        announced_words |= list_announced_words(changelog.read_text("utf-8"))

    assert all(released.values())
    for kind, names in released.items():
        assert list_unannounced(names, current[kind], announced_words) == [], kind


@pytest.mark.parametrize(
    ("changelog", "unannounced"),
    [
        ("\n## Unreleased\n`Pool` and `Client(retries=…)` are gone.", []),
        ("\n## Unreleased\nA `Client` has no retries, and no `Pool`.", ["Client(retries)"]),
        ("\n## Unreleased\n`retries` is gone.\n## 0.1.0\nAdded `Pool`.", ["Pool", "Pool.close"]),
    ],
)
def test_only_the_next_entry_announces_a_name_that_is_gone(changelog, unannounced):
    released_names = ["Client", "Client(retries)", "Pool", "Pool.close"]
    assert list_unannounced(released_names, ["Client"], list_announced_words(changelog)) == unannounced


def test_each_task_that_the_last_release_may_send_remains():
    assert set(json.loads(RELEASED_NAMES.read_text())["tasks"]) <= set(list_tasks())


def test_the_upgrade_steps_name_the_release_that_may_keep_running():
    assert f"If you run a version before {LAST_RELEASE}, stop" in (PROJECT / "UPGRADING.md").read_text("utf-8")
