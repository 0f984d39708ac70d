"""Java libraries for tests. Maven fetches them once, with pinned versions, and their hashes are verified."""

import hashlib
import os
import subprocess
from pathlib import Path
from tempfile import TemporaryDirectory

import pytest

from server.places import PROJECT
from tests.programs import find_program

HERE = Path(__file__).parent
CACHE_DIR = PROJECT / "var" / "jars"
PROJECT_FILE = """<project>
  <modelVersion>4.0.0</modelVersion><groupId>tests</groupId><artifactId>jars</artifactId><version>1</version>
  <dependencies>{dependencies}</dependencies>
</project>"""
DEPENDENCY = """<dependency>
  <groupId>{group}</groupId><artifactId>{artifact}</artifactId><version>{version}</version>
  <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
</dependency>"""


def find_java() -> str:
    """Return the path of `java`. Skip the test if no JDK is installed, because the tests run source files."""
    find_program("javac")
    return find_program("java")


def build_classpath(library: str) -> str:
    """Return the class path for a library. Its list contains the SHA-256 and the Maven folder of each jar."""
    entries = [line.split() for line in (HERE / f"jars-{library}.txt").read_text().splitlines()]
    paths = [CACHE_DIR / ("-".join(folder.split("/")[-2:]) + ".jar") for _, folder in entries]
    if not all(path.exists() for path in paths):
        _fetch_jars([folder for _, folder in entries])
    for (sha256, _), path in zip(entries, paths, strict=True):
        assert hashlib.sha256(path.read_bytes()).hexdigest() == sha256, f"{path} is not what it was: delete it"
    return os.pathsep.join(map(str, paths))


def _fetch_jars(folders: list[str]) -> None:
    """Copy jars into the cache, or skip the test. Each appears at once, because other workers may need it too."""
    CACHE_DIR.mkdir(parents=True, exist_ok=True)
    with TemporaryDirectory(dir=CACHE_DIR) as home:
        Path(home, "pom.xml").write_text(PROJECT_FILE.format(dependencies="".join(map(_format_dependency, folders))))
        command = [find_program("mvn"), "-q", "-B", "dependency:copy-dependencies", "-DoutputDirectory=."]
        process = subprocess.run(command, cwd=home, capture_output=True, text=True, check=False)
        if process.returncode:
            pytest.skip(f"jars: Maven can't fetch them: {process.stdout[:300]}")
        for jar in Path(home).glob("*.jar"):
            jar.replace(CACHE_DIR / jar.name)


def _format_dependency(folder: str) -> str:
    *group, artifact, version = folder.split("/")
    return DEPENDENCY.format(group=".".join(group), artifact=artifact, version=version)
