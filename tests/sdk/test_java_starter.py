"""Spring's starter takes its mode from the property and the variable."""

import os
import subprocess
from pathlib import Path

import pytest
from sdk_contract.registry import TOKEN, Registry

from tests.sdk.consumers.spring_boot import compile_consumer
from tests.sdk.java_programs import SOURCES, SPRING_CLOUD_BY_BOOT, compile_program
from tests.sdk.java_versions import OLDEST_BOOT

pytestmark = pytest.mark.long("sdks")


@pytest.fixture(scope="module", params=SPRING_CLOUD_BY_BOOT)
def command(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> list[str]:
    return compile_program(request.param, tmp_path_factory.mktemp("starter"), "Started")


def start(command: list[str], folder: Path, mode: str, **variables: str) -> str:
    (folder / "application.yml").write_text(f"registry.mode: {mode}" if mode else "")
    process = subprocess.run(command, cwd=folder, env=os.environ | variables, capture_output=True, timeout=120)
    return process.stdout.decode()


@pytest.mark.parametrize(
    ("mode", "variable", "expected"),
    [
        ("off", "", "started in OFF without threads"),
        ("signed", " Off ", "started in OFF without threads"),
        ("signed", "", "Set registry.url"),
        ("of", "", 'the mode must be signed or off, not "of"'),
    ],
)
def test_only_off_starts_without_a_url(
    command: list[str], tmp_path: Path, mode: str, variable: str, expected: str
) -> None:
    assert expected in start(command, tmp_path, mode, REGISTRY_MODE=variable)


@pytest.mark.parametrize(("mode", "variable", "warnings"), [("", "", 0), ("", "of", 1), ("${REGISTRY_MODE}", "of", 1)])
def test_the_default_is_signed_and_an_unknown_variable_warns(
    command: list[str], tmp_path: Path, mode: str, variable: str, warnings: int
) -> None:
    with Registry() as registry:
        registry.publish(1)
        log = start(command, tmp_path, mode, REGISTRY_MODE=variable, REGISTRY_URL=registry.url, REGISTRY_TOKEN=TOKEN)
    assert "started in SIGNED with threads" in log
    assert log.count("REGISTRY_MODE is ignored") == warnings


def test_the_oldest_boot_can_read_the_starters_class_files(tmp_path: Path) -> None:
    java = compile_consumer(OLDEST_BOOT, tmp_path, SOURCES / "Started.java")
    assert "started in OFF" in start([*java, "example.Started"], tmp_path, "off")
