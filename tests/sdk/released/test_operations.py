"""A call gets its own operation's settings wherever the SDK of 0.7.0 or of 0.8.0 gave them."""

import json

import pytest

from tests.sdk.java_programs import SOURCES
from tests.sdk.languages import run_command
from tests.sdk.released.checkouts import TODAY
from tests.sdk.released.generated_calls import generate_calls


@pytest.fixture
def observe(build_command, tmp_path):
    """Returns the read timeout and the attempts of each call."""

    def run(contracts, language, release):
        (tmp_path / "contracts.json").write_text(json.dumps(contracts))
        command = build_command("operations", language, release)
        if language == "java":
            command[-1] = str(SOURCES / "Operations.java")  # the oldest SDK can't compile it
        return [tuple(map(int, line.split())) for line in run_command(command, tmp_path).splitlines()]

    return run


@pytest.mark.parametrize("language", ["python", "node", "java"])
def test_what_either_release_got_right_is_right(observe, language):
    contracts, calls = generate_calls(range(20))
    runs = [observe(contracts, language, release) for release in ("0.7.0", "0.8.0", TODAY)]
    problems, corrections = [], 0
    for call, older, newer, today in zip(calls, *runs, strict=True):
        is_read = call.meant.method == "GET"
        if not is_read and today[1] > newer[1]:
            problems.append(f"repeated more often: {call}")
        signed = (call.meant.read_s, call.meant.retries + 1)
        for index in range(2 if is_read else 1):
            were_right = [older[index] == signed[index], newer[index] == signed[index]]
            is_right = today[index] == signed[index]
            corrections += is_right and not were_right[1]
            if not is_right and (all(were_right) if call.has_rival else any(were_right)):
                problems.append(f"{today}, after {older} and {newer}: {call}")
    assert not problems, "\n".join(problems)
    assert corrections > 100


def test_all_sdks_choose_alike_also_in_doubt(observe):
    contracts, _ = generate_calls(range(20, 30))
    assert observe(contracts, "python", TODAY) == observe(contracts, "node", TODAY) == observe(contracts, "java", TODAY)


@pytest.mark.parametrize("language", ["python", "node", "java"])
def test_a_released_sdk_ignores_the_other_operations(observe, language):
    contracts, _ = generate_calls(range(2))
    with_field = observe(contracts, language, "0.8.0")
    for contract in contracts:
        del contract["settings"]["contracts"]["api"]["other_operations"]
    assert observe(contracts, language, "0.8.0") == with_field
