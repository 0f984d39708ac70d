"""Background tasks. Each task only calls a service, which reads its work from the database.

Work with other servers is one task for each destination, so that a server that hangs holds up nothing else (ADR 43).
Keep the names: during an upgrade, an older beat still sends them.
"""

import logging
from collections.abc import Callable, Iterable
from functools import partial
from typing import Any

from celery import Task, shared_task
from django.db import OperationalError, connection

from registry.accounts import delegations
from registry.authoring import attachments, lifecycle, rechecks, review_dates, surveys, uploads
from registry.background import back_off, heartbeats, queues, turns
from registry.change_sets import previews, runs
from registry.dead_letters import causes, design_sync, ledger, reasons
from registry.dead_letters.collection import collecting, earlier_messages, refreshing, schema_fetching
from registry.dead_letters.connecting import connections, consumer_lag, depths, topic_settings
from registry.dead_letters.content import content_search
from registry.dead_letters.redrives import sending
from registry.document.sheet_editor import load_editor
from registry.file_deliveries import settling
from registry.importing import followed_sources
from registry.importing import runs as import_runs
from registry.inbox import announcing as inbox_announcing
from registry.monitoring import alerts, call_results, pact_broker, sampling, scenario_results, synthetic_runs
from registry.monitoring.alerting import alertmanager_reading, rule_reading
from registry.monitoring.disruptions import announcing
from registry.monitoring.observations import comparing, past, reading
from registry.monitoring.promises import storing
from registry.notifications import deliveries, outbox, redrive_notices, token_expiry
from registry.operations import clean_up
from registry.releases import instances, overrides, rollouts, schedules
from registry.review import reminders
from registry.signing import obstacles

log = logging.getLogger(__name__)

OWN_BUDGET_S = 290
GRACE_S = 10
"""A task that is over its budget gets an exception. If it hasn't ended after this time, its process is killed."""
STARTS_WITHIN_S = 60
Step = Callable[[], object]


def define(name: str, *steps: Step) -> Any:
    """Return a task that runs these steps."""

    def run_steps() -> None:
        for step in steps:
            step()

    return _register(run_steps, name, budget_s=OWN_BUDGET_S)


def for_each(
    list_destinations: Callable[[], Iterable[Any]],
    work: Callable[[Any], object],
    *,
    name: str,
    queue: str,
    budget_s: int,
    overlaps: bool = False,
    is_urgent: bool = False,
) -> Step:
    """Return a step that starts a task with `work` for each destination.

    A destination has one such task at a time. With `overlaps` it can have several, for work with its own leases.
    """

    def run(task: Task, destination: Any) -> None:
        def work_with_back_off() -> None:
            with back_off.enforce():
                work(destination)

        if overlaps:
            work_with_back_off()
        elif turns.run_alone(f"{name}:{destination}", work_with_back_off):
            start(task, destination, queue=queue, is_urgent=is_urgent)

    task = _register(run, name, budget_s=budget_s, bind=True)

    def start_tasks() -> None:
        for destination in list_destinations():
            start(task, destination, queue=queue, is_urgent=is_urgent)

    return start_tasks


def start(task: Task, *arguments: Any, queue: str, is_urgent: bool = False) -> None:
    headers = {queues.CALLS_SERVER: queue != queues.OWN}
    chosen_queue = queues.choose(queue)
    if is_urgent:
        chosen_queue = queues.name_urgent(chosen_queue)
    task.apply_async(arguments, queue=chosen_queue, headers=headers, expires=STARTS_WITHIN_S)


def _register(function: Callable[..., None], name: str, *, budget_s: int, bind: bool = False) -> Any:
    def run(*arguments: Any) -> None:
        try:
            function(*arguments)
        except OperationalError as error:
            if connection.connection is not None:
                raise
            # During an outage, several tasks a second would each log the same long trace.
            log.error("%s can't connect to PostgreSQL: %s", name, str(error).partition("\n")[0])

    limits = {"soft_time_limit": budget_s, "time_limit": budget_s + GRACE_S}
    return shared_task(run, name=f"registry.tasks.{name}", bind=bind, **limits)


# --- e-mail and webhooks ---------------------------------------------------------------------------------------------

deliver_outbox = define(
    "deliver_outbox",
    for_each(outbox.list_due_destinations, outbox.deliver, name="send_messages", queue=queues.DELIVERIES, budget_s=60),
)
deliver_webhooks = define(
    "deliver_webhooks",
    for_each(
        deliveries.list_due_webhooks, deliveries.deliver, name="send_events", queue=queues.DELIVERIES, budget_s=60
    ),
)

# --- brokers ---------------------------------------------------------------------------------------------------------


def for_each_broker(list_brokers: Callable[[], list[int]], work: Callable[[int], object], **options: Any) -> Step:
    return for_each(list_brokers, work, queue=queues.BROKERS, **options)


# Collects dead letters. The names of tasks are released, because queued tasks outlive an upgrade.
harvest = define(
    "harvest",
    for_each_broker(collecting.list_due_brokers, collecting.collect_all, name="collect", budget_s=240, overlaps=True),
    for_each_broker(schema_fetching.list_due_brokers, schema_fetching.fetch_due, name="fetch_schemas", budget_s=30),
    design_sync.sync_idle_sources,
    refreshing.refresh_all,
    earlier_messages.mask_all,
    reasons.compare_all,
)
drive_redrives = define(
    "drive_redrives",
    sending.update_results,
    for_each_broker(sending.list_due_brokers, sending.drive, name="drive", budget_s=240, overlaps=True, is_urgent=True),
)
count_depths = define(
    "count_depths", for_each_broker(connections.list_broker_ids, depths.count_depths, name="count_depth", budget_s=180)
)
count_consumer_lags = define(
    "count_consumer_lags",
    for_each_broker(connections.list_broker_ids, consumer_lag.count_lags, name="count_lags", budget_s=180),
)
read_topic_settings = define(
    "read_topic_settings",
    for_each_broker(connections.list_broker_ids, topic_settings.read_due, name="read_topics", budget_s=90),
)

# --- Prometheus, Git hosts, Pact brokers and checked providers -------------------------------------------------------


def for_each_server(list_servers: Callable[[], list[Any]], work: Callable[[Any], object], **options: Any) -> Step:
    return for_each(list_servers, work, queue=queues.REQUESTS, **options)


# There is one comparison for all servers. A request that arrives while it runs starts it again afterwards.
start_comparison = for_each(
    lambda: ["all"], lambda _: comparing.run(), name="compare", queue=queues.OWN, budget_s=OWN_BUDGET_S
)


def read_and_compare(server_id: int) -> None:
    reading.read_due(server_id)
    start_comparison()


def compare_without_telemetry() -> None:
    """Designs are also compared with their brokers."""
    if not reading.list_server_ids():
        start_comparison()


observe = define(
    "observe",
    for_each_server(reading.list_server_ids, read_and_compare, name="read_telemetry", budget_s=240),
    compare_without_telemetry,
)
read_alerting = define(
    "read_alerting",
    for_each_server(rule_reading.list_server_ids, rule_reading.read, name="read_rules", budget_s=120),
    for_each_server(
        alertmanager_reading.list_server_ids, alertmanager_reading.read, name="read_alertmanager", budget_s=120
    ),
)
read_past_telemetry = define(
    "read_past_telemetry", for_each_server(past.list_due_servers, past.read_due, name="read_past", budget_s=290)
)
read_followed_sources = define(
    "read_followed_sources",
    for_each_server(followed_sources.list_due_hosts, followed_sources.read_due, name="read_host", budget_s=240),
)
read_pact_brokers = define(
    "read_pact_brokers",
    for_each_server(pact_broker.list_broker_urls, pact_broker.read_all, name="read_pact_broker", budget_s=290),
)
# Each check has a thread of its own.
run_checks = define("run_checks", synthetic_runs.run_due)
run_synthetic_checks = define("run_synthetic_checks", partial(start, run_checks, queue=queues.REQUESTS))

# --- the registry's own work -----------------------------------------------------------------------------------------

keep_time = define(
    "keep_time",
    heartbeats.record_task,
    overrides.expire_due,
    schedules.release_due,
    rollouts.watch,
    overrides.remind_due,
    delegations.announce_started,
)
recheck = define(
    "recheck", rechecks.recheck, obstacles.check_due, delegations.announce_lapsed, redrive_notices.announce_unattended
)
remind = define("remind", reminders.remind, review_dates.announce, lifecycle.remind_of_ends)
announce_token_expiries = define("announce_token_expiries", token_expiry.announce)
announce_disruptions = define("announce_disruptions", announcing.announce)
# The first two steps have fuller notices for some tasks, which would otherwise follow as duplicates.
announce_tasks = define("announce_tasks", announcing.announce, review_dates.announce, inbox_announcing.announce)
survey = define("survey", surveys.run)
take_traffic_snapshot = define("take_traffic_snapshot", sampling.take_snapshot)
check_promises = define("check_promises", settling.settle_due, storing.refresh)
sample_health = define("sample_health", sampling.sample)
remember_calls = define("remember_calls", call_results.remember)
continue_searches = define("continue_searches", content_search.continue_searches)
continue_change_sets = define("continue_change_sets", runs.continue_all)
continue_imports = define("continue_imports", lambda: import_runs.continue_all(import_runs.include_sheets(load_editor)))
check_ledger = define("check_books", ledger.check, causes.recount_open)
prune_outbox = define("prune_outbox", outbox.prune)
prune_deliveries = define("prune_deliveries", deliveries.prune)
prune_uploads = define("prune_uploads", uploads.prune, attachments.prune, previews.prune)
prune_instances = define("prune_instances", instances.prune)
prune_scenario_results = define("prune_scenario_results", scenario_results.prune)
prune_alerts = define("prune_alerts", alerts.prune)
prune_synthetic_checks = define("prune_synthetic_checks", synthetic_runs.prune)
prune_letters = define("prune_letters", collecting.prune)
clean_up_old = define("clean_up_old", clean_up.prune)
