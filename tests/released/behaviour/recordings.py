"""Records what a release answers: `python -m tests.released.behaviour.recordings 0.5.0 c67b8fe`."""

import argparse
import json
import lzma
import shutil
import subprocess
import sys
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from server.launching.programs import ensure_programs
from server.places import PROJECT
from tests.released.versions import parse_version

FOLDER = Path(__file__).parent
ENDING = ".json.xz"


def list_releases() -> list[str]:
    return sorted((file.name.removesuffix(ENDING) for file in FOLDER.glob(f"*{ENDING}")), key=parse_version)


def load_recording(release: str) -> dict[str, Any]:
    return dict(json.loads(lzma.decompress((FOLDER / f"{release}{ENDING}").read_bytes())))


def record(release: str, commit: str) -> None:
    """Run today's scripts with the code of the commit."""
    # Installed through the link below, the servers would look for their files in the temporary folder.
    ensure_programs()
    archive = subprocess.run(["git", "archive", commit], cwd=PROJECT, stdout=subprocess.PIPE, check=True)
    with TemporaryDirectory() as folder:
        checkout = Path(folder)
        subprocess.run(["tar", "-x"], cwd=checkout, input=archive.stdout, check=True)
        (checkout / ".venv").symlink_to(sys.prefix)
        shutil.copytree(FOLDER / "scripts", checkout / "tests/scripts", ignore=shutil.ignore_patterns("__pycache__"))
        options = ["-q", "-o", "python_functions=write_answers", "tests/scripts/recorder.py"]
        subprocess.run([sys.executable, "-m", "pytest", *options], cwd=checkout, check=True)
        (FOLDER / f"{release}{ENDING}").write_bytes(lzma.compress((checkout / "answers.json").read_bytes()))


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("release")
    parser.add_argument("commit")
    record(**vars(parser.parse_args()))
