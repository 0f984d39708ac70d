"""Writes what follows from the code: the references of settings and fields, and Compose's settings."""

import ast
import re
from collections.abc import Iterator
from functools import cache

from server import record_reference
from server.config.variables import VARIABLES
from server.places import PROJECT

READERS = {"env", "env_flag", "env_int", "env_list", "env_networks", "env_endpoints"}
SET_BY_IMAGE = {
    *("MODE", "SECRET_KEY", "SIGNING_KEY", "DATABASE_URL", "APP_DATABASE_URL", "REDIS_URL", "METRICS_TOKEN", "PG_BIN"),
    *("HOST", "PORT", "STATE_DIR", "STATIC_ROOT", "WEB_SOCKET", "BEAT_SCHEDULE_FILE", "PROMETHEUS_MULTIPROC_DIR"),
    *("ALLOWED_HOSTS", "CSRF_TRUSTED_ORIGINS", "PUBLIC_URL", "BEHIND_PROXY", "DEMO", "DEBUG"),
}
"""What the Compose file and the image set themselves."""
TABLE = r"(?<=\|---\|\n)(?:\|.*\n)*"


@cache
def collect_defaults() -> dict[str, str | None]:
    """Return every variable that the servers read, with its default if that is a constant."""
    defaults: dict[str, str | None] = {}
    for source in sorted((PROJECT / "server").rglob("*.py")):
        for node in ast.walk(ast.parse(source.read_text("utf-8"))):
            match node:
                case ast.Call(ast.Name(reader), [ast.Constant(str(name)), *rest], keywords) if reader in READERS:
                    candidates = [
                        *rest,
                        *(keyword.value for keyword in keywords if keyword.arg == "default"),
                        ast.Constant(""),
                    ]
                    if defaults.get(name) is None:
                        defaults[name] = _format_default(candidates[0])
    return defaults


def build_settings_files() -> dict[str, str]:
    """Return the text that each file with settings should have."""
    passed_through = "".join(f"  {name}:\n" for name in VARIABLES if name not in SET_BY_IMAGE)
    table = _replace_in_file("docs/reference/settings.md", TABLE, "".join(_build_rows()))
    return table | _replace_in_file("docker-compose.yml", r"(?<=&settings\n)(?:  .*\n)*", passed_through)


def _build_rows() -> Iterator[str]:
    for name in VARIABLES | collect_defaults():
        description = VARIABLES.get(name)
        default, meaning = (
            description if isinstance(description, tuple) else (collect_defaults().get(name), description)
        )
        if default is None or meaning is None:
            raise LookupError(
                f"Describe {name} in server/config/variables.py, with its default unless that is a constant."
            )
        yield f"| `{name}` | {default} | {meaning} |\n"


def _format_default(default: ast.expr) -> str | None:
    match default:
        case ast.Constant(int(value)):
            return f"`{value:d}`"
        case ast.Constant(str(text)):
            return text and f"`{text}`"
    return None


def _replace_in_file(file: str, pattern: str, new: str) -> dict[str, str]:
    return {file: re.sub(pattern, lambda _: new, (PROJECT / file).read_text("utf-8"), count=1)}


if __name__ == "__main__":
    for path, content in (build_settings_files() | {record_reference.PAGE: record_reference.build_page()}).items():
        (PROJECT / path).write_text(content, "utf-8")
