"""`python -m integration_registry pull` writes the files with which a program can start."""

import json
import os
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path

import pytest
from conftest import Connect
from integration_registry.__main__ import main
from sdk_contract.registry import INTEGRATION, TOKEN, Key, Registry

Pull = Callable[..., tuple[int, str, str]]


@pytest.fixture
def pull(
    registry: Registry, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> Pull:
    """`pull("orders-to-payments")` writes into the test's folder `boot`. It returns the exit code, stdout
    and stderr.
    """
    monkeypatch.setenv("REGISTRY_TOKEN", f"{TOKEN}\n")
    monkeypatch.setenv("REGISTRY_URL", registry.url)

    def run_pull(*arguments: str) -> tuple[int, str, str]:
        try:
            code = main(["pull", "--to", str(tmp_path / "boot"), "--wait", "0", *arguments])
        except SystemExit as end:
            code = int(end.code or 0)
        captured = capsys.readouterr()
        return code, captured.out, captured.err

    return run_pull


def test_program_starts_from_pulled_files(registry: Registry, pull: Pull, connect: Connect, tmp_path: Path) -> None:
    registry.publish(7)
    registry.publish(3, integration="orders-to-stock")
    file = tmp_path / "boot" / f"{INTEGRATION}.json"
    code, out, err = pull()
    assert (code, err) == (0, "")
    assert out.splitlines()[0] == f"{file}: release 7 of production" and "orders-to-stock.json: release 3" in out
    assert file.stat().st_mode & 0o777 == 0o644, "the program runs as another user"
    registry.stop()
    current = connect(bootstrap_dir=tmp_path / "boot").integration(INTEGRATION).held
    assert current and (current.source, current.settings.release) == ("bootstrap", 7)


def test_failed_pull_is_reported_and_keeps_the_old_file(registry: Registry, pull: Pull, tmp_path: Path) -> None:
    registry.publish(1)
    assert pull()[0] == 0
    registry.publish(2, retry={"max_retries": 99})
    code, out, err = pull(INTEGRATION, "no-such-one", "../x")
    assert code == 1 and out == ""
    invalid_line, unknown_line, bad_name_line = err.splitlines()
    assert (
        "max_retries is 99" in invalid_line
        and "404" in unknown_line
        and "not the name of an integration" in bad_name_line
    )
    assert b'\\"release\\":1' in (tmp_path / "boot" / f"{INTEGRATION}.json").read_bytes()


def test_errors_have_reasons_and_exit_codes(
    registry: Registry, pull: Pull, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    registry.publish(1)
    assert pull("--public-key", f"{Key().id}={Key().public}")[0] == 1
    assert pull("--public-key", f"{registry.key.id}={registry.key.public}")[0] == 0
    assert "an id, an equals sign" in pull("--public-key", "x")[2]
    (tmp_path / "token").write_text("reg_another")
    assert pull("--token-file", str(tmp_path / "token"))[::2] == (
        1,
        "nothing is written: 401: the registry refuses the token\n",
    )
    assert pull("--token-file", str(tmp_path / "none"))[0] == 2
    assert "must begin with https://" in pull("--url", "registry.example")[2]
    monkeypatch.delenv("REGISTRY_TOKEN")
    code, _, err = pull()
    assert code == 2 and "put the token into REGISTRY_TOKEN" in err
    monkeypatch.delenv("REGISTRY_URL")
    assert "--url or REGISTRY_URL" in pull()[2]


def test_a_registry_that_is_starting_is_waited_for(
    registry: Registry, pull: Pull, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("integration_registry.pull.Backoff.record_failure", lambda *_: 0.01)
    registry.publish(1)
    registry.statuses.append(503)
    assert pull(INTEGRATION, "--wait", "5")[0] == 0


def test_pull_command_has_help() -> None:
    source = Path(sys.modules["integration_registry"].__file__ or "").parents[1]
    command = [sys.executable, "-m", "integration_registry", "pull", "--help"]
    process = subprocess.run(command, env=os.environ | {"PYTHONPATH": str(source)}, capture_output=True, text=True)
    assert process.returncode == 0 and "REGISTRY_TOKEN" in process.stdout and "exit codes" in process.stdout
    assert "--token " not in process.stdout, "a token among the arguments is in the list of processes"


def test_an_override_without_its_signed_values_only_fills_the_cache(
    registry: Registry, pull: Pull, connect: Connect, tmp_path: Path
) -> None:
    registry.publish(1)
    pull()
    override = {"id": 7, "reason": "An outage", "expires_at": "2099-01-01T00:00:00+00:00"}
    registry.serve(registry.signed(json.loads(registry.release(2).body) | {"override": override}))
    code, _, err = pull()
    assert code == 1 and "when the override has ended" in err
    registry.stop()
    for option, release in (("bootstrap_dir", 1), ("cache_dir", 2)):
        held = connect(**{option: tmp_path / "boot"}).integration(INTEGRATION).held
        assert held and held.settings.release == release
