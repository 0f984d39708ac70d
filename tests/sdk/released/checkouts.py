"""The commit of each release, and its SDKs, taken from the history of this repository."""

import os
import subprocess
from pathlib import Path

from server.demo.runtimes import SMALL_JVM, build_java_classpath
from server.places import PROJECT
from tests.programs import find_program
from tests.sdk.languages import run_command

COMMITS = {
    "0.3.0": "307f565",
    "0.4.0": "ced437a",
    "0.5.0": "c67b8fe",
    "0.6.0": "50d9158",
    "0.7.0": "db38265",
    "0.8.0": "7daa370",
    "0.9.0": "b555312",
    "0.10.0": "df321b2",
    "0.11.0": "11e32c2",
    "0.12.0": "3e2fa79",
}
TODAY = "today"
PROGRAMS = Path(__file__).parent / "programs"


def extract_sdks(commit: str, folder: Path) -> Path:
    find_program("git")
    archive = subprocess.run(["git", "archive", commit, "sdk"], cwd=PROJECT, capture_output=True)
    assert archive.returncode == 0, f"These tests need the whole history: {archive.stderr.decode()}"
    subprocess.run(["tar", "-x"], cwd=folder, input=archive.stdout, check=True)
    return folder / "sdk"


def build_java_command(sdks: Path, folder: Path) -> list[str]:
    """Compile the program with the sources of this SDK, and return its command."""
    classpath = os.pathsep.join([str(folder), *list_java_libraries()])
    compile_java([*sdks.glob("java/core/src/main/**/*.java"), PROGRAMS / "Instance.java"], classpath, folder)
    return ["java", *SMALL_JVM, "-cp", classpath, "Instance"]


def list_java_libraries() -> list[str]:
    return [entry for entry in _build_todays_classpath().split(os.pathsep) if not _is_part_of_sdk(entry)]


def _build_todays_classpath() -> str:
    return os.pathsep.join(map(build_java_classpath, ("core", "spring-boot-starter")))


def _is_part_of_sdk(entry: str) -> bool:
    return Path(entry).is_relative_to(PROJECT / "sdk") or "integration-registry" in Path(entry).name


def compile_java(sources: list[Path], classpath: str, target: Path) -> None:
    options = [f"-J{option}" for option in SMALL_JVM]
    run_command(["javac", *options, "-proc:none", "-cp", classpath, "-d", str(target), *map(str, sources)], PROJECT)
