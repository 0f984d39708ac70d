"""Fetches the rules and routes, once or in a loop, and says what happened."""

import argparse
import re
import sys
import time
from collections.abc import Callable
from contextlib import closing, suppress
from pathlib import Path

from ..records.api import Api
from ..records.errors import Failure, Unreachable
from .installing import Server, SyncError, install

DESCRIPTION = """\
Fetch the alert rules and routes of all integrations, check them, and reload Prometheus and Alertmanager. Only the
registry's own rules, route and receivers are replaced. Needs the extra [alerts].
"""
MORE = """\
The token is a personal one, of an administrator or of someone on call. Alertmanager reports its alerts to the registry
with the file that --token-file names.

exit codes: 0 everything is loaded; 1 it is not, and the reason is on stderr; 2 the command is wrong
"""
_OWN_RULES = re.compile(r"(?:groups:\s*(?:\[\])?\s*)?\Z|groups:\n  # .*, version \d")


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
    last_outcome = None
    with suppress(KeyboardInterrupt):
        while True:
            try:
                news, problems = synchronizer.synchronize()
            except (SyncError, Failure, Unreachable, OSError, UnicodeError) as error:
                news, problems = [], [f"Not updated. {error}"]
            if news or problems != last_outcome:
                _print_outcome(news, problems)
            last_outcome = problems
            if options.every <= 0:
                return 1 if problems else 0
            time.sleep(options.every)
    return 0


def _print_outcome(news: list[str], problems: list[str]) -> None:
    for line in news if news or problems else ["Everything is up to date."]:
        print(line, flush=True)
    for line in problems:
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

    def synchronize(self) -> tuple[list[str], list[str]]:
        """Return what has changed, and what still keeps alerts from arriving."""
        options = self.options
        texts: dict[Server, str] = {}
        problems: list[str] = []
        # Routes come first, so that no new alert fires without one.
        if options.alertmanager_file:
            file, check = options.alertmanager_file.resolve(), ("amtool", "check-config")
            alertmanager = Server("Alertmanager", options.alertmanager_url, file, check, options.reload_alertmanager)
            texts[alertmanager], problems = self._merge_routes(alertmanager)
        if options.rules_file:
            file, check_rules = options.rules_file.resolve(), ("promtool", "check", "rules")
            if file.exists() and not _OWN_RULES.match(file.read_text(encoding="utf-8")):
                raise SyncError(f"{file} is not from the registry. Empty it, or name a new file with --rules-file.")
            prometheus = Server("Prometheus", options.prometheus_url, file, check_rules, options.reload_prometheus)
            texts[prometheus] = self.downloads.fetch("prometheus-rules")
        news = [f"Wrote {server.file}, and reloaded {server.name}." for server in install(texts)]
        for server, text in texts.items():
            problems += _check_loaded(server, text)
        return news, problems

    def _merge_routes(self, alertmanager: Server) -> tuple[str, list[str]]:
        try:
            from .merging import Merger
        except ImportError as error:
            raise SyncError(f"{error}. Install it: pip install ruamel.yaml") from None
        try:
            version = alertmanager.request("GET", "/api/v2/status").json()["versionInfo"]["version"]
        except (ValueError, KeyError, TypeError):
            raise SyncError("The answer is not from Alertmanager. Check --alertmanager-url.") from None
        options = self.options
        secrets = options.secrets or options.alertmanager_file.parent / "secrets"
        has_url_files = [int(number) for number in re.findall(r"\d+", version)[:2]] >= [0, 26]
        merger = Merger(secrets.absolute(), options.token_file and options.token_file.absolute(), has_url_files)
        text = merger.merge(alertmanager.file.read_text(encoding="utf-8"), self.downloads.fetch("alertmanager-routes"))
        return text, merger.problems


def _check_loaded(server: Server, text: str) -> list[str]:
    """A reload also succeeds if the server doesn't read this file."""
    path, mark, setting = "/api/v2/status", "integration registry", "--config.file"
    if server.name == "Prometheus":
        mark, setting = "integration:rules:evaluated_at", "rule_files"
        path = f"/api/v1/rules?type=record&rule_name[]={mark}"
    if mark not in text or mark in server.request("GET", path).text:
        return []
    # Its own configuration may have been corrected since. A signal takes a moment.
    server.reload()
    time.sleep(2 if server.reload_command else 0)
    if mark in server.request("GET", path).text:
        return []
    return [f"{server.name} doesn't read {server.file}. Name that file in its {setting}."]
