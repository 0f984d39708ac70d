"""Prepares tables, demo data and static files. Progress goes to stderr, and how to sign in to stdout."""

import hashlib
import io
import os
import sys
from operator import itemgetter
from pathlib import Path

import django
from django.conf import settings
from django.contrib.staticfiles.finders import get_finders
from django.core.management import CommandError, call_command
from django.db import DatabaseError, connection

from server.config.connection_urls import parse_database_url
from server.config.environment import BadEnvironment, env, env_flag
from server.launching.programs import lock_folder
from server.places import DEMO_ACCESS_FILE, DEMO_HISTORY_MARKER
from server.progress import step
lazy from registry.demo.access_file import write_access_file
lazy from registry.demo.traffic import load_past_traffic
lazy from registry.models import Organisation, Person
lazy from registry.set_up import organisation
lazy from registry.set_up.organisation import FIRST_USERNAME


def main() -> int:
    os.environ.setdefault("DJANGO_SETTINGS_MODULE", "server.settings")
    try:
        django.setup()
        connect_as_owner()
    except BadEnvironment as error:
        print(error, file=sys.stderr)
        return 1
    if sys.argv[1:] == ["--static"]:
        return prepare_for_serving()
    try:
        if sys.argv[1:] == ["--history"]:
            return load_demo_history()
        upgrade_tables()
        if wants_demo():
            prepare_demo()
        else:
            (Path(settings.STATE_DIR) / DEMO_ACCESS_FILE).unlink(missing_ok=True)
            print_first_link()
        if not (settings.TESTING or settings.DEBUG):
            prepare_static_files()
    except (DatabaseError, CommandError) as error:
        print(f"\n{error}", file=sys.stderr)
        return 1
    except KeyboardInterrupt:
        return 130
    return 0


def connect_as_owner() -> None:
    """Use this process's DATABASE_URL. As a copy of `up`, it has the settings of the application's role."""
    if url := env("DATABASE_URL", ""):
        owner = parse_database_url(url)
        owner["OPTIONS"].setdefault("connect_timeout", connection.settings_dict["OPTIONS"]["connect_timeout"])
        connection.settings_dict.update(owner)


def upgrade_tables() -> None:
    notes = io.StringIO()
    with step("Bringing the tables up to date", out=sys.stderr):
        call_command("upgrade_database", stdout=notes, verbosity=0)
    print(notes.getvalue(), end="", file=sys.stderr)


def prepare_for_serving() -> int:
    """Collect the static files, unless an image brings them. Files of older versions stay for their open pages."""
    root = Path(settings.STATIC_ROOT)
    if not (settings.TESTING or settings.DEBUG) and (not root.exists() or os.access(root, os.W_OK)):
        Path(settings.STATE_DIR).mkdir(parents=True, exist_ok=True, mode=0o700)
        with lock_folder(root):
            prepare_static_files(clear=False)
    return 0


def wants_demo() -> bool:
    """Whether to run the demo. A registry that was started empty never gets its data and well-known passwords."""
    is_wanted = env_flag("DEMO", default=True)
    return is_wanted and (get_demo_marker().exists() or not was_started_empty())


def was_started_empty() -> bool:
    return Organisation.objects.exists() or Person.objects.filter(username=FIRST_USERNAME).exists()


def print_first_link() -> None:
    if url := organisation.invite_first_administrator():
        print(f"Open this link to become the first administrator, {organisation.FIRST_USERNAME}:\n{url}")


def prepare_demo() -> None:
    """Load the demo once per database, so that later changes by users are kept."""
    marker = get_demo_marker()
    if not marker.exists():
        output = io.StringIO()
        with step("Loading the demo landscape", out=sys.stderr):
            history_marker = Path(settings.STATE_DIR) / DEMO_HISTORY_MARKER
            call_command("load_demo", with_traffic=True, load_history=history_marker.touch, stdout=output)
        marker.touch()
        print_tokens(output.getvalue())
    if not settings.PRODUCTION:
        write_access_file(Path(settings.STATE_DIR) / DEMO_ACCESS_FILE)
    call_command("demo_people")


def load_demo_history() -> int:
    with step("Loading the demo's history", out=sys.stderr):
        load_past_traffic()
    (Path(settings.STATE_DIR) / DEMO_HISTORY_MARKER).unlink()
    return 0


def print_tokens(output: str) -> None:
    """Print the service tokens, which are only available when they are created."""
    _, heading, tokens = output.partition("Tokens for ")
    if heading:
        print(heading + tokens[: tokens.rfind("Loaded ")])


def get_demo_marker() -> Path:
    database = {name: str(connection.settings_dict[name]) for name in ("NAME", "HOST", "PORT")}
    return Path(settings.STATE_DIR) / f"demo-loaded-{hashlib.sha256(repr(database).encode()).hexdigest()[:12]}"


def prepare_static_files(*, clear: bool = True) -> None:
    """Collect the static files if any has changed. Hashing and compressing them takes longer than all other steps."""
    fingerprint = hash_static_files()
    collected = Path(settings.STATE_DIR) / "static-collected"
    manifest = Path(settings.STATIC_ROOT) / "staticfiles.json"
    if collected.exists() and collected.read_text(encoding="ascii") == fingerprint and manifest.exists():
        return
    with step("Collecting static files", out=sys.stderr):
        call_command("collectstatic", stdout=io.StringIO(), interactive=False, clear=clear)
    collected.write_text(fingerprint, encoding="ascii")


def hash_static_files() -> str:
    digest = hashlib.sha256()
    for finder in get_finders():
        for name, storage in sorted(finder.list([]), key=itemgetter(0)):
            state = os.stat(storage.path(name))
            digest.update(f"{name} {state.st_size} {state.st_mtime_ns}\n".encode())
    return digest.hexdigest()


if __name__ == "__main__":
    sys.exit(main())
