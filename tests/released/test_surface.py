"""Released names remain: routes, fields, commands, variables, metrics, the SDK, events, tasks and columns."""

import json
from pathlib import Path

import pytest

from tests.released.surface import Surface, collect_surface

RELEASES = sorted(Path(__file__).parent.glob("*.json"))


@pytest.fixture(scope="module")
def now() -> Surface:
    return collect_surface()


@pytest.mark.parametrize("release", RELEASES, ids=[path.stem for path in RELEASES])
def test_no_released_name_was_removed(release: Path, now: Surface) -> None:
    released: Surface = json.loads(release.read_text())
    assert all(released.values())
    removed = {kind: sorted(set(names) - set(now[kind])) for kind, names in released.items()}
    assert {kind: names for kind, names in removed.items() if names} == {}
