"""Java libraries for tests. They are downloaded once from Maven Central, with pinned versions and verified hashes."""

import hashlib
import os
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from server.places import PROJECT
from tests.programs import find_program

CENTRAL = "https://repo.maven.apache.org/maven2"
HERE = Path(__file__).parent
CACHE_DIR = PROJECT / "var" / "jars"


def find_java() -> str:
    """Return the path of `find_java`. Skip the test if no JDK is installed, because the tests run source files."""
    find_program("javac")
    return find_program("java")


def build_classpath(library: str) -> str:
    """Return the class path for a library. Its list contains the SHA-256 and the Maven Central folder of each jar.

    Skip the test if a jar can't be downloaded. A wrong hash is an error.
    """
    entries = [line.split() for line in (HERE / f"jars-{library}.txt").read_text().splitlines()]
    try:
        with ThreadPoolExecutor(4) as callers:
            paths = list(callers.map(lambda entry: _download_jar(*entry), entries))
    except OSError as error:
        pytest.skip(f"jars: Maven Central can't be reached ({error})")
    return os.pathsep.join(map(str, paths))


def _download_jar(sha256: str, folder: str) -> Path:
    name = "-".join(folder.split("/")[-2:]) + ".jar"
    return download(f"{CENTRAL}/{folder}/{name}", sha256, name)


def download(url: str, sha256: str, name: str) -> Path:
    path = CACHE_DIR / name
    CACHE_DIR.mkdir(parents=True, exist_ok=True)
    if not path.exists():
        with urllib.request.urlopen(url, timeout=20) as response:
            content = response.read()
        assert hashlib.sha256(content).hexdigest() == sha256, f"{name} is not what it was"
        # Use a separate temporary file, because another process may download the same jar.
        temporary = path.with_suffix(f".{os.getpid()}")
        temporary.write_bytes(content)
        temporary.replace(path)
    assert hashlib.sha256(path.read_bytes()).hexdigest() == sha256, f"{path} is not what it was: delete it"
    return path
