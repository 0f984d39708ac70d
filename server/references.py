"""Writes what follows from the code: the references of settings, fields and licences, and Compose's settings."""

import ast
import re
from collections.abc import Iterator
from functools import cache

from server import record_reference, sbom
from server.places import PROJECT
from server.variables import VARIABLES

READERS = {"env", "flag", "number", "words", "networks", "doors"}
NOT_FROM_THE_SHELL = {
    *("MODE", "SECRET_KEY", "SIGNING_KEY", "DATABASE_URL", "APP_DATABASE_URL", "REDIS_URL", "METRICS_TOKEN", "PG_BIN"),
    *("HOST", "PORT", "STATE_DIR", "STATIC_ROOT", "WEB_SOCKET", "BEAT_SCHEDULE_FILE", "PROMETHEUS_MULTIPROC_DIR"),
    *("ALLOWED_HOSTS", "CSRF_TRUSTED_ORIGINS", "PUBLIC_URL", "BEHIND_PROXY", "DEMO", "DEBUG"),
}
"""What the Compose file and the image set themselves."""
TABLE = r"(?<=\|---\|\n)(?:\|.*\n)*"


@cache
def defaults() -> dict[str, str | None]:
    """Return every variable that the servers read, with its default if that is a constant."""
    found: dict[str, str | None] = {}
    for source in sorted((PROJECT / "server").rglob("*.py")):
        for node in ast.walk(ast.parse(source.read_text("utf-8"))):
            match node:
                case ast.Call(ast.Name(reader), [ast.Constant(str(name)), *rest], named) if reader in READERS:
                    given = [*rest, *(each.value for each in named if each.arg == "default"), ast.Constant("")]
                    if found.get(name) is None:
                        found[name] = _shown(given[0])
    return found


def settings_files() -> dict[str, str]:
    """Return the text that each file with settings should have."""
    handed_on = "".join(f"  {name}:\n" for name in VARIABLES if name not in NOT_FROM_THE_SHELL)
    table = _replaced("docs/reference/settings.md", TABLE, "".join(_rows()))
    return table | _replaced("docker-compose.yml", r"(?<=&settings\n)(?:  .*\n)*", handed_on)


def licences_file() -> dict[str, str]:
    rows = "".join(f"| {name} | {sbom.licence(each)} |\n" for name, each in sbom.packages().items())
    return _replaced("docs/reference/licences.md", TABLE, rows)


def _rows() -> Iterator[str]:
    for name in VARIABLES | defaults():
        described = VARIABLES.get(name)
        default, meaning = described if isinstance(described, tuple) else (defaults().get(name), described)
        if default is None or meaning is None:
            raise LookupError(f"Describe {name} in server/variables.py, with its default unless that is a constant.")
        yield f"| `{name}` | {default} | {meaning} |\n"


def _shown(default: ast.expr) -> str | None:
    match default:
        case ast.Constant(int(value)):
            return f"`{value:d}`"
        case ast.Constant(str(text)):
            return text and f"`{text}`"
    return None


def _replaced(file: str, pattern: str, new: str) -> dict[str, str]:
    return {file: re.sub(pattern, lambda _: new, (PROJECT / file).read_text("utf-8"), count=1)}


if __name__ == "__main__":
    for path, content in (
        settings_files() | licences_file() | {record_reference.PAGE: record_reference.build_page()}
    ).items():
        (PROJECT / path).write_text(content, "utf-8")
