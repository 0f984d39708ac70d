"""Programs get the answers that each release gave them."""

import pytest

from registry.models import Compatibility
from server.places import PROJECT
from tests.released.behaviour.corrections import list_problems, load_corrections
from tests.released.behaviour.differences import list_differences
from tests.released.behaviour.recordings import list_releases, load_recording
from tests.released.behaviour.scripts import collect_answers


def require_released_answers(answers, release):
    differences = list_differences(load_recording(release), answers)
    if problems := list_problems(differences, load_corrections(), release):
        heading = f'Answers differ from those of {release}. See "List a correction" in CONTRIBUTING.md.'
        pytest.fail("\n".join([heading, *problems]), pytrace=False)


@pytest.mark.slow
def test_the_default_is_the_behaviour_of_each_release_since_0_5(transactional_db, live_server, tmp_path):
    answers = collect_answers(live_server.url, tmp_path)
    for release in list_releases():
        if release != "0.4.0":
            require_released_answers(answers, release)


@pytest.mark.slow
def test_the_switch_gives_the_behaviour_of_0_4(transactional_db, live_server, tmp_path, monkeypatch):
    Compatibility.objects.create(pk=1, follows_0_4=True)
    monkeypatch.setenv("REGISTRY_SDK_ERRORS", "0.4.0")
    require_released_answers(collect_answers(live_server.url, tmp_path, runs_gates=False), "0.4.0")


def test_each_correction_names_a_release_and_a_test():
    for correction in load_corrections():
        file, _, name = correction.test.partition("::")
        assert f"def {name}(" in (PROJECT / file).read_text(), correction.test
        assert correction.wrong_until in list_releases()
