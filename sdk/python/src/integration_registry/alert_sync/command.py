"""Fetches the rules and routes, once or in a loop, and says what happened."""

import argparse
import re
import sys
import time
from collections.abc import Callable
from contextlib import closing, suppress
from dataclasses import dataclass, field
from pathlib import Path
from typing import TYPE_CHECKING

from ..records.errors import Failure, Unreachable
from . import loaded
from .installing import EditedMeanwhile, Server, SyncError, Update, install
from .swapping import read_content
lazy from ..records.api import Api
lazy from .merging import outline_registry_routes

if TYPE_CHECKING:
    from .merging import Merger

DESCRIPTION = """\
Fetch the alert rules and routes of all integrations, check them, and reload Prometheus and Alertmanager. Only the
registry's own rules, route and receivers are replaced. Needs the extra [alerts].
"""
MORE = """\
The token is a personal one, of an administrator or of someone on call. Alertmanager reports its alerts to the registry
with the file that --token-file names.

exit codes: 0 everything is loaded; 1 it is not, and the reason is on stderr; 2 the command is wrong
"""
_OWN_RULES = re.compile(rf"(?:groups:\s*(?:\[\])?\s*)?\Z|groups:\n(?:  # .*, version \d|{loaded.CHECKSUM_GROUP})")
MAX_ATTEMPTS = 3
SIGNAL_WAIT_S = 2
SIGNAL_WAITS = 10
"""A command returns before the reload ends, which takes Prometheus many seconds for thousands of rules."""
_MOUNT_ADVICE = "In a container, mount its folder: a file that is mounted alone keeps its old content."


@dataclass(slots=True)
class Outcome:
    news: list[str] = field(default_factory=list)
    problems: list[str] = field(default_factory=list)
    """What keeps alerts from arriving."""
    doubts: list[str] = field(default_factory=list)


def add_options(command: argparse.ArgumentParser) -> None:
    add = command.add_argument
    add("--rules-file", type=Path, metavar="FILE", help="a file only for these rules, which rule_files names")
    add("--alertmanager-file", type=Path, metavar="FILE", help="Alertmanager's configuration")
    add("--secrets", type=Path, metavar="DIR", help="the receivers' secrets; else the folder secrets beside that file")
    for name, port in (("prometheus", 9090), ("alertmanager", 9093)):
        add(f"--{name}-url", default=f"http://localhost:{port}", metavar="URL", help="default: %(default)s")
        add(f"--reload-{name}", default="", metavar="COMMAND", help="reload it with this instead of a request")
    add("--environment", default="", help="the environment of this Prometheus, if each has its own")
    add("--every", type=int, default=0, metavar="SECONDS", help="keep running, and repeat at this interval")


def run(origin: str, read_token: Callable[[], str], options: argparse.Namespace) -> int:
    if not options.rules_file and not options.alertmanager_file:
        print("Name --rules-file, --alertmanager-file or both.", file=sys.stderr)
        return 2
    synchronizer = Synchronizer(origin, read_token, options)
    last_remarks = None
    with suppress(KeyboardInterrupt):
        while True:
            try:
                outcome = synchronizer.synchronize()
            except (SyncError, Failure, Unreachable, OSError, UnicodeError) as error:
                outcome = Outcome(problems=[f"Not updated. {error}"])
            remarks = outcome.problems + outcome.doubts
            if outcome.news or remarks != last_remarks:
                _print_outcome(outcome)
            last_remarks = remarks
            if options.every <= 0:
                return 1 if outcome.problems else 0
            time.sleep(options.every)
    return 0


def _print_outcome(outcome: Outcome) -> None:
    lines = outcome.news + outcome.doubts
    for line in lines if lines or outcome.problems else ["Everything is up to date."]:
        print(line, flush=True)
    for line in outcome.problems:
        print(line, file=sys.stderr, flush=True)


class Downloads:
    """Remembers each file, because the registry needs seconds to write one for thousands of integrations."""

    def __init__(self, origin: str, read_token: Callable[[], str], environment: str = "") -> None:
        self.origin, self.read_token = origin, read_token
        self.query = {"environment": environment} if environment else {}
        self.files: dict[str, tuple[str, str]] = {}

    def fetch(self, name: str) -> str:
        etag, text = self.files.get(name, ("", ""))
        with closing(Api(self.origin, self.read_token())) as api:
            response = api.send("GET", f"api/v1/monitoring/{name}", "application/yaml", etag=etag, params=self.query)
        if response.is_success:
            text = response.text
            self.files[name] = response.headers.get("ETag", ""), text
        return text


class Synchronizer:
    def __init__(self, origin: str, read_token: Callable[[], str], options: argparse.Namespace) -> None:
        self.options = options
        self.downloads = Downloads(origin, read_token, options.environment)
        self.last_merge: tuple[tuple[str, bool], tuple[str, str], Merger] | None = None
        """What the servers said, the file's text before and after, and the merger."""
        self.reloaded_routes = ""

    def synchronize(self) -> Outcome:
        for _ in range(MAX_ATTEMPTS - 1):
            with suppress(EditedMeanwhile):
                return self._run_pass()
        return self._run_pass()

    def _run_pass(self) -> Outcome:
        outcome = Outcome()
        routes = self._plan_routes(outcome) if self.options.alertmanager_file else None
        rules = self._plan_rules() if self.options.rules_file else None
        # Routes come first, so that no new alert fires without one.
        updates = [update for update in (routes, rules) if update]
        for server in install(updates):
            outcome.news.append(f"Wrote {server.file}, and reloaded {server.name}.")
        if routes:
            self._check_routes(routes, outcome)
        if rules:
            _check_rules(rules, outcome)
        for update in updates:
            update.require_in_place()
        return outcome

    def _plan_rules(self) -> Update:
        options = self.options
        text = loaded.add_checksum(self.downloads.fetch("prometheus-rules"))
        file, check = options.rules_file.resolve(), ("promtool", "check", "rules")
        seen = read_content(file)
        if seen and not _OWN_RULES.match(seen.decode().replace("\r\n", "\n")):
            raise SyncError(f"{file} is not from the registry. Empty it, or name a new file with --rules-file.")
        return Update(Server("Prometheus", options.prometheus_url, file, check, options.reload_prometheus), seen, text)

    def _plan_routes(self, outcome: Outcome) -> Update:
        options = self.options
        file, check = options.alertmanager_file.resolve(), ("amtool", "check-config")
        alertmanager = Server("Alertmanager", options.alertmanager_url, file, check, options.reload_alertmanager)
        version, _ = loaded.fetch_status(alertmanager)
        has_url_files = [int(number) for number in re.findall(r"\d+", version)[:2]] >= [0, 26]
        fetched_text = self.downloads.fetch("alertmanager-routes")
        seen = file.read_bytes()
        text, problems = self._merge(seen.decode(), fetched_text, has_url_files=has_url_files)
        outcome.problems += problems
        return Update(alertmanager, seen, text)

    def _merge(self, own_text: str, fetched_text: str, *, has_url_files: bool) -> tuple[str, list[str]]:
        """Parsing takes seconds for a thousand integrations, so it is only repeated if an input has changed."""
        try:
            from .merging import Merger  # noqa: PLC0415
        except ImportError as error:
            raise SyncError(f"{error}. Install it: pip install ruamel.yaml") from None
        if self.last_merge:
            answers, (before, after), merger = self.last_merge
            if answers == (fetched_text, has_url_files) and own_text in (before, after) and merger.has_current_secrets:
                return after, merger.problems
        options = self.options
        secrets = options.secrets or options.alertmanager_file.parent / "secrets"
        merger = Merger(secrets.absolute(), options.token_file and options.token_file.absolute(), has_url_files)
        text = merger.merge(own_text, fetched_text)
        self.last_merge = (fetched_text, has_url_files), (own_text, text), merger
        return text, merger.problems

    def _check_routes(self, update: Update, outcome: Outcome) -> None:
        """If only the operator's own part differs, it is theirs to decide when that is loaded."""
        server = update.server
        if update.is_new:
            _wait_for_signal(server)
        if loaded.has_configuration(server, update.text):
            self.reloaded_routes = ""
            return
        if not _has_registry_routes(update) and self.reloaded_routes != update.text:
            _reload_again(update)
            self.reloaded_routes = update.text
        if not _has_registry_routes(update):
            outcome.problems.append(_describe_unread(server, "--config.file"))
        elif not loaded.has_configuration(server, update.text):
            outcome.doubts.append(
                f"Alertmanager has the registry's routes, but doesn't confirm the rest of {server.file}. "
                f"Reload it if you have edited that file. {_MOUNT_ADVICE}"
            )


def _has_registry_routes(update: Update) -> bool:
    _, loaded_text = loaded.fetch_status(update.server)
    return outline_registry_routes(loaded_text) == outline_registry_routes(update.text)


def _check_rules(update: Update, outcome: Outcome) -> None:
    if loaded.has_rules(update.server, update.text):
        return
    # Its own configuration may have been corrected since.
    _reload_again(update)
    for _ in range(SIGNAL_WAITS if update.server.reload_command else 1):
        if loaded.has_rules(update.server, update.text):
            return
        _wait_for_signal(update.server)
    outcome.problems.append(_describe_unread(update.server, "rule_files"))


def _reload_again(update: Update) -> None:
    update.require_in_place()
    update.server.reload()
    _wait_for_signal(update.server)


def _wait_for_signal(server: Server) -> None:
    if server.reload_command:
        time.sleep(SIGNAL_WAIT_S)


def _describe_unread(server: Server, setting: str) -> str:
    return f"{server.name} doesn't read {server.file}. Name that file in its {setting}. {_MOUNT_ADVICE}"
