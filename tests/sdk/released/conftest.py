import sys
from pathlib import Path

import pytest

from server.places import PROJECT
from tests.released.running import LAST_RELEASE
from tests.sdk.languages import install_node_packages, require_java
from tests.sdk.released.checkouts import COMMITS, PROGRAMS, TODAY, build_java_command, extract_sdks


@pytest.fixture(scope="session")
def sdks(tmp_path_factory: pytest.TempPathFactory) -> dict[str, Path]:
    """The folder `sdk` of the last release, and today's."""
    released_sdks = extract_sdks(COMMITS[LAST_RELEASE], tmp_path_factory.mktemp("release"))
    return {LAST_RELEASE: released_sdks, TODAY: PROJECT / "sdk"}


@pytest.fixture
def build_command(sdks, tmp_path_factory):
    """`build_command("java", TODAY)` returns the command of an instance with the SDK of that release."""

    def build(language: str, release: str) -> list[str]:
        if language == "java":
            require_java()
            return build_java_command(sdks[release], tmp_path_factory.mktemp("java"))
        if language == "node":
            variables = [f"SDK={sdks[release] / 'node'}", f"NODE_PATH={install_node_packages()}"]
            return ["env", *variables, "node", str(PROGRAMS / "instance.cjs")]
        return ["env", f"PYTHONPATH={sdks[release] / 'python/src'}", sys.executable, str(PROGRAMS / "instance.py")]

    return build
