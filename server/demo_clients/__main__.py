"""Starts the provider and the consumers, and prints what they say until Ctrl-C."""

import argparse
import contextlib
import itertools
import json
import os
import queue
import secrets
import signal
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Callable, Iterator
from pathlib import Path

from server.demo_clients import runtimes
from server.environment import env
from server.places import PROJECT
from server.processes import dying_with_parent
from server.supervise import answers, stop_on_signals

Process = subprocess.Popen[str]
Said = queue.Queue[tuple[str, str]]
"""What the clients say, with their names."""
SDK = PROJECT / "sdk" / "python" / "src"


class CannotStart(Exception):
    """The clients cannot start. The message says why, and what to do."""


def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="manage.py demo-clients", description=__doc__)
    here = f"http://{env('HOST', '127.0.0.1')}:{env('PORT', '8000')}"
    parser.add_argument("--url", default=here, help="the registry (%(default)s)")
    parser.add_argument("--token", default=os.environ.get("REGISTRY_TOKEN"), help="a service token; one is issued here")
    parser.add_argument("--environment", default="local", help="whose settings, where a token is issued (%(default)s)")
    parser.add_argument("--system", default="order-service", help="who calls, where a token is issued (%(default)s)")
    parser.add_argument("--integration", default="orders-to-payments", help="%(default)s")
    parser.add_argument("--contract", default="payments-api", help="%(default)s")
    parser.add_argument("--provider", help="call this address instead of the one the settings name")
    parser.add_argument("--provider-port", type=int, default=8083, help="where our own provider listens (%(default)s)")
    parser.add_argument(
        "--loyalty-port", type=int, default=8084, help="where the loyalty service has its page (%(default)s)"
    )
    parser.add_argument("--count", type=int, default=3, help="how many consumers (%(default)s)")
    parser.add_argument(
        "--languages",
        nargs="+",
        choices=list(runtimes.PROGRAMS),
        default=list(runtimes.PROGRAMS),
        help="the consumers' languages, in turns (all that are installed)",
    )
    return parser.parse_args()


def main() -> int:
    stop_on_signals()
    given = arguments()
    try:
        require_registry(given.url)
        with (
            token_for(given) as token,
            loyalty_of(given) as loyalty,
            tempfile.TemporaryDirectory(prefix="demo-clients-") as kept,
        ):
            said: Said = queue.Queue()
            with alerts_of(given, Path(kept) / "alerting", said):
                return run(given, token, loyalty, Path(kept), said)
    except CannotStart as problem:
        print(problem, file=sys.stderr)
        return 1
    except KeyboardInterrupt:
        return 0


def require_registry(url: str) -> None:
    if not answers(f"{url}/healthz/live"):
        raise CannotStart(f"No registry answers at {url}. Start one with make run, or say --url.")


@contextlib.contextmanager
def token_for(given: argparse.Namespace) -> Iterator[str]:
    """Yield the given token, or a temporary one that is issued in the database of the local demo."""
    if given.token:
        yield given.token
        return
    import django

    os.environ.setdefault("DJANGO_SETTINGS_MODULE", "server.settings")
    django.setup()
    from server.demo_clients.tokens import CannotIssue, issued

    try:
        with issued(given.system, given.environment) as plain:
            yield plain
    except CannotIssue as problem:
        raise CannotStart(f"{problem} Make one on the Account page, and say --token, or REGISTRY_TOKEN=…") from None


@contextlib.contextmanager
def loyalty_of(given: argparse.Namespace) -> Iterator[tuple[str, str] | None]:
    """Yield the address of the local demo's streams and a token for their reader, or None for another registry."""
    if given.token:
        yield None
        return
    from registry.management.demo_letters import build_url
    from server.demo_clients.tokens import CannotIssue, issued

    try:
        with issued("loyalty-service", "production") as plain:
            yield build_url(), plain
    except CannotIssue as problem:
        raise CannotStart(str(problem)) from None


@contextlib.contextmanager
def alerts_of(given: argparse.Namespace, folder: Path, said: Said) -> Iterator[None]:
    """Alert about the local demo, if Prometheus and Alertmanager are installed."""
    from server.demo_clients import alerting

    if given.token or not alerting.programs():
        yield
        return
    from registry.monitoring import RENDERINGS
    from registry.services.monitoring import designs
    from server.demo_clients.tokens import issued_to_administrator

    def tell(found: alerting.Notification) -> None:
        said.put(("alert", f"{found.status} for {found.receiver}: {found.summary}"))

    files = {each.name: "".join(each.write(designs.iter_subjects())) for each in RENDERINGS}
    with (
        issued_to_administrator() as token,
        alerting.alerting(
            folder,
            registry=given.url,
            token=token,
            rules=files["prometheus-rules"],
            routes=files["alertmanager"],
            tell=tell,
            metrics_token=os.environ.get("METRICS_TOKEN", ""),
        ) as prometheus,
    ):
        print(f"Prometheus alerts about open circuit breakers and dead letters: {prometheus}/alerts")
        yield


def consumer_commands(languages: list[str]) -> dict[str, list[str]]:
    commands = {}
    for language in languages:
        try:
            commands[language] = runtimes.consumer_command(language)
        except runtimes.Unavailable as problem:
            print(f"No consumer in {language.capitalize()}: {problem}", flush=True)
    if not commands:
        raise CannotStart("None of these languages can be used here.")
    return commands


def run(given: argparse.Namespace, token: str, loyalty: tuple[str, str] | None, kept: Path, said: Said) -> int:
    consumers = itertools.cycle(consumer_commands(given.languages).items())
    processes: list[Process] = []
    session = secrets.token_hex(2)
    python = [sys.executable, "-m"]
    environment = os.environ | {"PYTHONPATH": f"{SDK}{os.pathsep}{PROJECT}", "REGISTRY_TOKEN": token}
    try:
        if given.provider is None:
            provider = [*python, "server.demo_clients.provider", str(given.provider_port)]
            processes.append(start("provider", provider, environment, said))
            require_provider(processes[0], said, given.provider_port)
        for number in range(1, given.count + 1):
            language, command = next(consumers)
            name = f"orders-{number}-{language}"
            told = [given.url, f"{name}-{session}", given.integration, given.contract, str(kept / name)]
            told += [given.provider] if given.provider else []
            processes.append(start(name, [*command, *told], environment, said))
        if loyalty:
            streams, for_loyalty = loyalty
            reader = [*python, "server.demo_clients.loyalty", str(given.loyalty_port), streams, str(kept), given.url]
            processes.insert(0, start("loyalty", reader, environment | {"REGISTRY_TOKEN": for_loyalty}, said))
        introduce(given, has_loyalty=loyalty is not None)
        return follow(processes[-given.count :], said)
    except KeyboardInterrupt:
        print("\nStopping.", flush=True)
        return 0
    finally:
        for each in (signal.SIGTERM, signal.SIGHUP, signal.SIGINT):
            signal.signal(each, signal.SIG_IGN)
        stop(processes)


def start(name: str, command: list[str], environment: dict[str, str], said: Said) -> Process:
    process = subprocess.Popen(
        dying_with_parent(command, signal.SIGTERM),
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        cwd=PROJECT,
        env=environment,
        start_new_session=True,
    )
    threading.Thread(target=listen, args=(name, process, said.put), daemon=True).start()
    return process


def listen(name: str, process: Process, put: Callable[[tuple[str, str]], None]) -> None:
    assert process.stdout
    for line in process.stdout:
        try:
            found = json.loads(line)
            put((name, next(iter(found.values()))))
        except (ValueError, AttributeError, StopIteration):
            put((name, line.rstrip()))


def require_provider(process: Process, said: Said, port: int) -> None:
    last = "it said nothing"
    while process.poll() is None or not said.empty():
        with contextlib.suppress(queue.Empty):
            last = said.get(timeout=0.2)[1]
        if last == "ready":
            return
    raise CannotStart(f"The provider cannot listen on port {port}: {last}. Say --provider-port or --provider.")


def introduce(given: argparse.Namespace, *, has_loyalty: bool) -> None:
    where = given.provider or f"http://127.0.0.1:{given.provider_port}/"
    print(f"{given.count} consumers call {given.contract} of {given.integration}. Ctrl-C ends them.", flush=True)
    if given.provider is None:
        print(f"Break the provider on its page, {where} , or: curl -d as=500 {where}behave  (as=well fixes it)")
    if has_loyalty:
        page = f"http://127.0.0.1:{given.loyalty_port}/"
        print(f"The loyalty service knows no Belgian customers. Fix it: {page} , or: curl -d as=well {page}behave")
        print(f"Then redrive the failed messages: {given.url}/dead-letters/")
    print(f"Change a setting and have it signed: {given.url}/integrations/{given.integration}/\n", flush=True)


def follow(consumers: list[Process], said: Said) -> int:
    while True:
        with contextlib.suppress(queue.Empty):
            name, what = said.get(timeout=0.2)
            print(f"{time.strftime('%H:%M:%S')}  {name:<15} {what}", flush=True)
            continue
        if all(each.poll() is not None for each in consumers):
            print("The consumers have ended.", file=sys.stderr)
            return 1


def stop(processes: list[Process]) -> None:
    for each in processes:
        if each.poll() is None:
            each.send_signal(signal.SIGTERM)
    deadline = time.monotonic() + 5
    for each in processes:
        try:
            each.wait(max(0.1, deadline - time.monotonic()))
        except subprocess.TimeoutExpired:
            each.kill()
            each.wait()


if __name__ == "__main__":
    sys.exit(main())
