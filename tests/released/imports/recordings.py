"""Records what releases made of their import files: `python -m tests.released.imports.recordings`."""

import json
import lzma
import subprocess
import sys
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

import yaml

from server.places import PROJECT

FOLDER = Path(__file__).parent
COMMITS = {
    "0.1.0": "932f9f5",
    "0.2.0": "0dee454",
    "0.3.0": "307f565",
    "0.4.0": "ced437a",
    "0.5.0": "c67b8fe",
    "0.6.0": "50d9158",
    "0.7.0": "db38265",
    "0.8.0": "7daa370",
    "0.9.0": "b555312",
    "0.10.0": "df321b2",
}
RECORDING = FOLDER / "recording.json.xz"


def load_recording() -> dict[str, Any]:
    return dict(json.loads(lzma.decompress(RECORDING.read_bytes())))


def run_recorder(checkout: Path, verb: str, inputs: object = None) -> Any:
    command = [sys.executable, str(FOLDER / "recorder.py"), verb]
    return json.loads(subprocess.check_output(command, cwd=checkout, input=json.dumps(inputs), text=True))


def record(folder: Path) -> None:
    """Each release reads its own files, and the sheets of all releases."""
    files = {}
    sheets = yaml.safe_load((FOLDER / "sheets.yaml").read_text())
    for release, commit in COMMITS.items():
        (folder / release).mkdir()
        archive = subprocess.check_output(["git", "archive", commit], cwd=PROJECT)
        subprocess.run(["tar", "-x"], cwd=folder / release, input=archive, check=True)
        inputs = run_recorder(folder / release, "collect")
        files[release] = inputs["files"]
        sheets += [sheet for sheet in inputs["sheets"] if sheet not in sheets]
    recording = {}
    for release in COMMITS:
        recording[release] = run_recorder(folder / release, "read", {"files": files[release], "sheets": sheets})
    RECORDING.write_bytes(lzma.compress(json.dumps(recording).encode()))


if __name__ == "__main__":
    with TemporaryDirectory() as temporary_folder:
        record(Path(temporary_folder))
