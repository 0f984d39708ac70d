"""Which long groups a change needs."""

import subprocess

import pytest

from server.places import PROJECT
from tests.support import changes, lanes


@pytest.mark.parametrize(
    ("name", "groups"),
    [
        ("registry/dead_letters/brokers/kafka.py", {"dead_letters", "brokers", "refusals"}),
        ("templates/console/review/review.html", {"review", "browser"}),
        ("registry/support/errors.py", set(lanes.FEATURE_GROUPS)),
        ("docs/operate/install.md", {"image"}),
        ("docs/start/demo.md", set()),
        ("requirements/base.txt", set(lanes.LONG_GROUPS)),
        ("a_new_folder/anything.py", set(lanes.LONG_GROUPS)),
    ],
)
def test_a_file_needs_the_groups_of_its_feature_or_else_all(name, groups):
    assert changes.find_groups(name) == groups


def test_each_group_has_paths_and_each_pattern_has_files():
    assert changes.PATHS_BY_GROUP.keys() == set(lanes.LONG_GROUPS)
    for patterns in changes.PATHS_BY_GROUP.values():
        for pattern in patterns:
            assert any(next(PROJECT.glob(choice), None) for choice in changes.expand_braces(pattern)), pattern


def test_committed_edited_and_new_files_count(tmp_path):
    def write(name, text=""):
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text)

    def commit():
        for arguments in (["init", "-q"], ["add", "."], ["commit", "-qm", "Change"]):
            git = ["git", "-c", "user.name=Ann", "-c", "user.email=ann@example.com"]
            subprocess.run([*git, *arguments], cwd=tmp_path, check=True)

    write("tests/orders/test_totals.py", '@pytest.mark.long("kills")')
    write("tests/orders/test_lines.py", '@pytest.mark.long("sweeps")')
    commit()
    write("static/css/page.css")
    commit()
    write("tests/orders/test_totals.py", '@pytest.mark.long("review")')
    write("tests/engines/test_new.py")

    assert changes.find_needed_groups("HEAD~1", tmp_path) == {
        "accessibility": ["static/css/page.css"],
        "browser": ["static/css/page.css"],
        "engines": ["tests/engines/test_new.py"],
        "review": ["tests/orders/test_totals.py"],
    }
    assert changes.find_groups("tests/orders/helpers.py", tmp_path) == {"review", "sweeps"}
