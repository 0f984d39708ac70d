"""Starts a provider and consumers beside a running registry, and prints their output until Ctrl-C."""

import argparse
import contextlib
import itertools
import os
import queue
import secrets
import signal
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Iterator
from pathlib import Path

lazy import django

from server.config.environment import env
from server.demo import runtimes
from server.launching.processes import StartError, stop_all, wrap_to_exit_with_parent
from server.places import PROJECT, PYTHON_SDK
from server.supervise import ignore_signals, is_responding, stop_on_signals
lazy from registry.demo.access_file import build_url
lazy from server.demo.tokens import issue_temporary_token

Process = subprocess.Popen[str]
OutputQueue = queue.Queue[tuple[str, str]]
"""The lines that the clients print, with their names."""


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="manage.py demo-clients", description=__doc__)
    default_url = f"http://{env('HOST', '127.0.0.1')}:{env('PORT', '8000')}"
    parser.add_argument("--url", default=default_url, help="the registry (%(default)s)")
    parser.add_argument(
        "--token",
        default=os.environ.get("REGISTRY_TOKEN"),
        help="a service token; without it, one is issued in the local demo",
    )
    parser.add_argument("--environment", default="local", help="the environment of an issued token (%(default)s)")
    parser.add_argument("--system", default="order-service", help="the system of an issued token (%(default)s)")
    parser.add_argument("--integration", default="orders-to-payments", help="whose settings to use (%(default)s)")
    parser.add_argument("--contract", default="payments-api", help="the contract to call (%(default)s)")
    parser.add_argument("--provider", help="call this address instead of the one in the settings")
    parser.add_argument("--provider-port", type=int, default=8083, help="the provider's port (%(default)s)")
    parser.add_argument("--loyalty-port", type=int, default=8084, help="the loyalty page's port (%(default)s)")
    parser.add_argument("--count", type=int, default=3, help="the number of consumers (%(default)s)")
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
    options = parse_arguments()
    try:
        require_registry(options.url)
        with (
            provide_token(options) as token,
            provide_loyalty_access(options) as loyalty,
            tempfile.TemporaryDirectory(prefix="demo-clients-") as folder,
        ):
            output: OutputQueue = queue.Queue()
            return run(options, token, loyalty, Path(folder), output)
    except StartError as error:
        print(error, file=sys.stderr)
        return 1
    except KeyboardInterrupt:
        return 0


def require_registry(url: str) -> None:
    if not is_responding(f"{url}/healthz/live"):
        raise StartError(f"No registry answers at {url}. Start one with make run, or pass --url.")


@contextlib.contextmanager
def provide_token(options: argparse.Namespace) -> Iterator[str]:
    """Yield the given token, or a temporary one that is issued in the database of the local demo."""
    if options.token:
        yield options.token
        return
    os.environ.setdefault("DJANGO_SETTINGS_MODULE", "server.settings")
    django.setup()
    with issue_temporary_token(options.system, options.environment) as token:
        yield token


@contextlib.contextmanager
def provide_loyalty_access(options: argparse.Namespace) -> Iterator[tuple[str, str] | None]:
    """Yield the address of the local demo's streams and a token for their reader, or None for another registry."""
    if options.token:
        yield None
        return
    with issue_temporary_token("loyalty-service", "production") as token:
        yield build_url(), token


def build_consumer_commands(languages: list[str]) -> dict[str, list[str]]:
    commands = {}
    for language in languages:
        try:
            commands[language] = runtimes.build_consumer_command(language)
        except runtimes.Unavailable as error:
            print(f"No consumer in {language.capitalize()}: {error}", flush=True)
    if not commands:
        raise StartError("None of these languages can be used here.")
    return commands


def run(
    options: argparse.Namespace, token: str, loyalty: tuple[str, str] | None, folder: Path, output: OutputQueue
) -> int:
    consumers = itertools.cycle(build_consumer_commands(options.languages).items())
    processes: list[Process] = []
    session = secrets.token_hex(2)
    python = [sys.executable, "-m"]
    python_path = f"{PYTHON_SDK}{os.pathsep}{PROJECT}"
    environment = os.environ | {"PYTHONPATH": python_path, "PYTHONUNBUFFERED": "1", "REGISTRY_TOKEN": token}
    try:
        if options.provider is None:
            provider = [*python, "server.demo.provider", str(options.provider_port)]
            processes.append(start("provider", provider, environment, output))
            require_provider(processes[0], output, options.provider_port)
        for number in range(1, options.count + 1):
            language, command = next(consumers)
            name = f"orders-{number}-{language}"
            consumer_arguments = [
                options.url,
                f"{name}-{session}",
                options.integration,
                options.contract,
                str(folder / name),
            ]
            consumer_arguments += [options.provider] if options.provider else []
            processes.append(start(name, [*command, *consumer_arguments], environment, output))
        if loyalty:
            streams, loyalty_token = loyalty
            reader = [
                *python,
                "server.demo.loyalty",
                str(options.loyalty_port),
                streams,
                str(folder),
                options.url,
            ]
            processes.insert(0, start("loyalty", reader, environment | {"REGISTRY_TOKEN": loyalty_token}, output))
        print_introduction(options, has_loyalty=loyalty is not None)
        return follow(processes[-options.count :], output)
    except KeyboardInterrupt:
        print("\nStopping.", flush=True)
        return 0
    finally:
        ignore_signals()
        stop_all([(process, signal.SIGTERM) for process in processes], seconds=5)


def start(name: str, command: list[str], environment: dict[str, str], output: OutputQueue) -> Process:
    process = subprocess.Popen(
        wrap_to_exit_with_parent(command, signal.SIGTERM),
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        cwd=PROJECT,
        env=environment,
        start_new_session=True,
    )
    threading.Thread(target=listen, args=(name, process, output), daemon=True).start()
    return process


def listen(name: str, process: Process, output: OutputQueue) -> None:
    assert process.stdout
    for line in process.stdout:
        output.put((name, line.rstrip()))


def require_provider(process: Process, output: OutputQueue, port: int) -> None:
    last = "it printed nothing"
    while process.poll() is None or not output.empty():
        with contextlib.suppress(queue.Empty):
            last = output.get(timeout=0.2)[1]
        if last == "ready":
            return
    raise StartError(f"The provider cannot listen on port {port}: {last}. Pass --provider-port or --provider.")


def print_introduction(options: argparse.Namespace, *, has_loyalty: bool) -> None:
    provider_url = options.provider or f"http://127.0.0.1:{options.provider_port}/"
    print(f"{options.count} consumers call {options.contract} of {options.integration}. Ctrl-C ends them.", flush=True)
    if options.provider is None:
        print(
            f"Break the provider on its page, {provider_url} , or: curl -d as=500 {provider_url}behave  "
            "(as=well fixes it)"
        )
    if has_loyalty:
        page = f"http://127.0.0.1:{options.loyalty_port}/"
        print(f"The loyalty service knows no Belgian customers. Fix it: {page} , or: curl -d as=well {page}behave")
        print(f"Then redrive the failed messages: {options.url}/dead-letters/")
    print(f"Change a setting and have it signed: {options.url}/integrations/{options.integration}/\n", flush=True)


def follow(consumers: list[Process], output: OutputQueue) -> int:
    while True:
        with contextlib.suppress(queue.Empty):
            name, text = output.get(timeout=0.2)
            print(f"{time.strftime('%H:%M:%S')}  {name:<15} {text}", flush=True)
            continue
        if all(consumer.poll() is not None for consumer in consumers):
            print("The consumers have ended.", file=sys.stderr)
            return 1


if __name__ == "__main__":
    sys.exit(main())
