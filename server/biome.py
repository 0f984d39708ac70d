"""Runs Biome, the linter and formatter for JavaScript and CSS. It comes from conda-forge, so it needs no Node.js."""

import subprocess
import sys

from server.launching.programs import ensure_packages
from server.places import PROJECT, VENV

PACKAGES = ("biome ==2.4.10",)


def main(arguments: list[str]) -> int:
    folder = VENV / "biome"
    ensure_packages(folder, PACKAGES)
    return subprocess.run([folder / "bin" / "biome", *arguments], cwd=PROJECT, check=False).returncode


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
