"""The registry's check of itself, for `check --deploy`, Problems and /healthz/ready."""

from collections.abc import Callable, Iterator
from dataclasses import dataclass
from datetime import timedelta
from enum import StrEnum
from urllib.parse import urlsplit

import redis
from django.conf import settings
from django.db import DatabaseError, connection
from django.http.request import split_domain_port, validate_host
from django.utils import timezone

from registry.background import heartbeats, queues
from registry.operations import backups, delivery_problems, postgres_clients, server_probes
from registry.support.ages import format_age

MAX_SILENCE_S = 60
MAX_CONNECTION_SHARE = 0.9
BACKUP_GRACE = timedelta(hours=2)
CONNECTIONS = """
    SELECT count(*), current_setting('max_connections')::int - current_setting('superuser_reserved_connections')::int
    FROM pg_stat_activity WHERE datid IS NOT NULL
"""


class State(StrEnum):
    OK = "ok"
    UNKNOWN = "unknown"
    PROBLEM = "problem"
    DOWN = "down"
    """The registry can't serve pages."""


@dataclass(frozen=True, slots=True)
class Result:
    state: State
    text: str
    fix: str = ""
    path: str = ""
    """The page on which an administrator can mend it."""
    code: str = ""
    """What everyone may learn, if that is more than the state. `text` can contain names of hosts and people."""
    stops_work: bool = False
    """Whether *Problems* shows it as broken, even if its check doesn't stop work."""


@dataclass(frozen=True, slots=True)
class Check:
    label: str
    run: Callable[[], Iterator[Result]]
    needs: tuple[str, ...] = ()
    """The checks without which this one can't run."""
    stops_work: bool = False


def run(*names: str) -> dict[str, list[Result]]:
    """Run these checks, or all."""
    results: dict[str, list[Result]] = {}
    for name in names or CHECKS:
        check = CHECKS[name]
        failed = [need for need in check.needs for result in results.get(need, ()) if result.state is not State.OK]
        if failed:
            results[name] = [Result(State.UNKNOWN, f"Not checked, because the check {CHECKS[failed[0]].label} failed.")]
            continue
        try:
            results[name] = list(check.run())
        except redis.RedisError:
            results[name] = [Result(State.UNKNOWN, "Not checked, because Valkey doesn't answer.")]
        except DatabaseError as error:
            results[name] = [_describe_outage(error, State.DOWN, "Check PostgreSQL and its log.")]
    return results


def _describe_outage(error: Exception, state: State, fix: str) -> Result:
    reason = str(error).strip().partition("\n")[0]
    return Result(state, f"It doesn't answer: {reason}", fix, code=f"down ({type(error).__name__})")


def _check_postgresql() -> Iterator[Result]:
    if error := server_probes.find_database_error():
        yield _describe_outage(error, State.DOWN, "Check DATABASE_URL, and that PostgreSQL runs.")
    else:
        yield Result(State.OK, "It answers.")


def _check_migrations() -> Iterator[Result]:
    try:
        missing_count = server_probes.count_missing_migrations()
    except server_probes.DATABASE_ERRORS as error:
        yield _describe_outage(error, State.DOWN, "This can be checked when PostgreSQL answers.")
        return
    if missing_count:
        code = f"{missing_count} to apply"
        yield Result(State.DOWN, f"The tables are not up to date: {code}.", "Run migrate.", code=code)
    else:
        yield Result(State.OK, "The tables are up to date.")


def _check_valkey() -> Iterator[Result]:
    if error := server_probes.find_valkey_error():
        yield _describe_outage(error, State.PROBLEM, "Check REDIS_URL, and that Valkey runs.")
    else:
        yield Result(State.OK, "It answers.")


def _check_pool() -> Iterator[Result]:
    """Ask over a connection of the pool, as a page does."""
    with connection.cursor() as cursor:
        cursor.execute(CONNECTIONS)
        [(used_count, max_count)] = cursor.fetchall()
    text = f"{used_count} of PostgreSQL's {max_count} connections are in use."
    if used_count >= MAX_CONNECTION_SHARE * max_count:
        yield Result(State.PROBLEM, text, "Raise max_connections, or add PgBouncer.", code="nearly full")
    else:
        yield Result(State.OK, text)


def _check_worker() -> Iterator[Result]:
    queues_by_heartbeat = {heartbeats.name_queue(queue): queue for queue in settings.CELERY_TASK_QUEUES}
    ages_s = heartbeats.load_ages_s([*queues_by_heartbeat, heartbeats.TASKS, heartbeats.BEAT])
    recent = {heartbeat for heartbeat, age_s in ages_s.items() if age_s <= MAX_SILENCE_S}
    unread_queues = [queue for heartbeat, queue in queues_by_heartbeat.items() if heartbeat not in recent]
    if len(unread_queues) == len(queues_by_heartbeat):
        worker_ages_s = [age_s for heartbeat, age_s in ages_s.items() if heartbeat != heartbeats.BEAT]
        yield _describe_silence("worker", min(worker_ages_s, default=None))
    elif queues.OWN in unread_queues:
        text = f"No worker reads these queues: {', '.join(unread_queues)}."
        yield Result(State.PROBLEM, text, "Start a worker without --queues.", code="silent")
    elif heartbeats.BEAT in recent and heartbeats.measure_silence_s(heartbeats.TASKS) > MAX_SILENCE_S:
        text = "A worker runs, but hasn't started beat's tasks for over a minute."
        yield Result(State.PROBLEM, text, "Read the worker's log, and raise WORKER_PROCESSES.", code="behind")
    elif unread_queues:
        yield Result(State.OK, f"The queue {queues.OWN} also gets the work of: {', '.join(unread_queues)}.")
    else:
        yield Result(State.OK, "A worker reads every queue.")


def _check_beat() -> Iterator[Result]:
    age_s = heartbeats.load_ages_s([heartbeats.BEAT]).get(heartbeats.BEAT)
    if age_s is None or age_s > MAX_SILENCE_S:
        yield _describe_silence("beat", age_s)
    else:
        yield Result(State.OK, "It starts tasks on time.")


def _describe_silence(process: str, age_s: float | None) -> Result:
    fix = f"Start it: its unit in systemd is registry@{process}. Until then, all background work waits."
    if age_s is not None:
        silence = format_age(timedelta(seconds=age_s))
        return Result(State.PROBLEM, f"No {process} process has reported for {silence}.", fix, code="silent")
    # It may be starting together with this process.
    state = State.UNKNOWN if heartbeats.get_uptime_s() <= MAX_SILENCE_S else State.PROBLEM
    return Result(state, f"No {process} process has reported.", fix, code="not seen")


def _check_deliveries() -> Iterator[Result]:
    problems = delivery_problems.list_all()
    for problem in problems:
        yield Result(State.PROBLEM, problem.text, problem.fix, problem.path, stops_work=problem.stops_work)
    if not problems:
        yield Result(State.OK, "No e-mail or webhook event is overdue or refused.")


def _check_last_backup() -> Iterator[Result]:
    if not settings.BACKUP_EVERY_HOURS:
        yield Result(State.UNKNOWN, "Not checked, because BACKUP_EVERY_HOURS is 0.")
        return
    written_at = backups.find_last_backup_time()
    fix = "Run backup on a schedule. If you back up PostgreSQL in another way, set BACKUP_EVERY_HOURS=0."
    if written_at is None:
        yield Result(State.PROBLEM, "No backup is recorded.", fix)
        return
    text = f"The last backup was written {format_age(timezone.now() - written_at)} ago."
    if timezone.now() - written_at > timedelta(hours=settings.BACKUP_EVERY_HOURS) + BACKUP_GRACE:
        yield Result(State.PROBLEM, text, fix)
    else:
        yield Result(State.OK, text)


def _check_backup_client() -> Iterator[Result]:
    if not settings.BACKUP_EVERY_HOURS:
        yield Result(State.UNKNOWN, "Not checked, because BACKUP_EVERY_HOURS is 0.")
    elif problem := postgres_clients.describe_backup_client_problem():
        yield Result(State.PROBLEM, problem)
    else:
        yield Result(State.OK, "A pg_dump that fits the server is installed.")


def _check_host_names() -> Iterator[Result]:
    host, _ = split_domain_port(urlsplit(settings.PUBLIC_URL).netloc)
    if not host:
        fix = "Set it to a URL such as https://registry.example.com."
        yield Result(State.PROBLEM, "PUBLIC_URL names no host, so links in e-mails don't work.", fix)
    elif not validate_host(host, settings.ALLOWED_HOSTS):
        text = f"PUBLIC_URL names {host}, but requests for that host are refused."
        yield Result(State.PROBLEM, text, f"Add {host} to ALLOWED_HOSTS.")
    else:
        yield Result(State.OK, f"PUBLIC_URL names {host}, which ALLOWED_HOSTS allows.")


CHECKS = {
    "postgresql": Check("PostgreSQL", _check_postgresql, stops_work=True),
    "migrations": Check("Migrations", _check_migrations, stops_work=True),
    "pool": Check("Database connections", _check_pool, needs=("postgresql",), stops_work=True),
    "valkey": Check("Valkey", _check_valkey, stops_work=True),
    "worker": Check("Worker", _check_worker, needs=("valkey",), stops_work=True),
    "beat": Check("Beat", _check_beat, needs=("valkey",), stops_work=True),
    "deliveries": Check("Deliveries", _check_deliveries, needs=("postgresql", "migrations")),
    "backup": Check("Last backup", _check_last_backup, needs=("postgresql", "migrations")),
    "backup_client": Check("Backup client", _check_backup_client, needs=("postgresql",)),
    "host_names": Check("Host names", _check_host_names),
}
