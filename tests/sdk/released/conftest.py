import sys
from pathlib import Path

import pytest

from server.places import PROJECT
from tests.sdk.languages import install_node_packages, require_java
from tests.sdk.released.checkouts import COMMITS, PROGRAMS, TODAY, build_java_commands, extract_sdks


@pytest.fixture(scope="session")
def sdks(tmp_path_factory: pytest.TempPathFactory) -> dict[str, Path]:
    """The folder `sdk` of each release, and today's."""
    folders = {release: extract_sdks(commit, tmp_path_factory.mktemp("release")) for release, commit in COMMITS.items()}
    return folders | {TODAY: PROJECT / "sdk"}


@pytest.fixture(scope="session")
def java_commands(sdks: dict[str, Path], tmp_path_factory: pytest.TempPathFactory) -> dict[str, list[str]]:
    require_java()
    return build_java_commands(sdks, tmp_path_factory.mktemp("java"))


@pytest.fixture
def build_command(sdks, request):
    """`build_command("calls", "java", "0.3.0")` returns the command of a program with the SDK of that release."""

    def build(program: str, language: str, release: str) -> list[str]:
        if language == "java":
            return [*request.getfixturevalue("java_commands")[release], program.title()]
        if language == "node":
            variables = [f"SDK={sdks[release] / 'node'}", f"NODE_PATH={install_node_packages()}"]
            return ["env", *variables, "node", str(PROGRAMS / f"{program}.cjs")]
        return ["env", f"PYTHONPATH={sdks[release] / 'python/src'}", sys.executable, str(PROGRAMS / f"{program}.py")]

    return build
