"""`make check`: runs all static checks, and then lists those that failed."""

import os
import subprocess
import sys
import time

from server.places import PROJECT, VENV

TYPED_PATHS = ("registry", "console", "api", "server", "bench", "tests", "sdk", "deploy/package", "manage.py")


def list_commands() -> dict[str, list[str]]:
    django = [sys.executable, "-W", "ignore:Got an error checking:RuntimeWarning", "manage.py"]
    return {
        "lint": [get_tool_path("ruff"), "check", "--quiet", "."],
        "format": [get_tool_path("ruff"), "format", "--quiet", "--check", "."],
        "types": [get_tool_path("mypy"), *[path for path in TYPED_PATHS if (PROJECT / path).exists()]],
        "layers": [get_tool_path("lint-imports")],
        "template lint": [
            get_tool_path("djangofmt"),
            "check",
            "--ignore=endblock-label",
            "templates",
            "registry/document/templates",
        ],
        "template format": [get_tool_path("djangofmt"), "--check", "templates"],
        "JavaScript and CSS": [sys.executable, "-m", "server.biome", "check", "--error-on-warnings"],
        "settings": [*django, "check", "--fail-level", "WARNING"],
        "migrations": [*django, "makemigrations", "--check", "--dry-run"],
        "API description": [*django, "spectacular", "--fail-on-warn", "--validate", "--file", os.devnull],
        "test lanes": [sys.executable, "-m", "tests.support.lane_check"],
    }


def get_tool_path(name: str) -> str:
    return str(VENV / "bin" / name)


def main() -> int:
    failed = [name for name, command in list_commands().items() if not run_check(name, command)]
    print(f"\n{'Failed: ' + ', '.join(failed) if failed else 'All checks pass.'}")
    return 1 if failed else 0


def run_check(name: str, command: list[str]) -> bool:
    print(f"  {name:.<20} ", end="", flush=True)
    started = time.monotonic()
    environment = os.environ | {"NO_COLOR": "1"}
    process = subprocess.run(
        command, cwd=PROJECT, env=environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False
    )
    print(f"{'failed' if process.returncode else 'ok':<7}{time.monotonic() - started:5.1f} s", flush=True)
    if process.returncode:
        print(process.stdout)
    return process.returncode == 0


if __name__ == "__main__":
    sys.exit(main())
