"""Background tasks. Each task only calls a service, which reads its work from the database."""

from collections.abc import Callable
from typing import Any

from celery import shared_task

from registry.dead_letters import causes, ledger
from registry.dead_letters.collection import collecting
from registry.dead_letters.connecting import consumer_lag, depths, topic_settings
from registry.dead_letters.content import content_search
from registry.dead_letters.redrives import sending
from registry.services import outbox
from registry.services.accounts import delegations
from registry.services.authoring import (
    attachments,
    followed_sources,
    lifecycle,
    rechecks,
    review_dates,
    surveys,
    uploads,
)
from registry.services.live import instances, overrides, rollouts, schedules
from registry.services.monitoring import (
    alerts,
    health_history,
    heartbeat,
    pact_broker,
    scenario_results,
    service_levels,
    synthetic_runs,
)
from registry.services.notifications import deliveries, token_expiry
from registry.services.observations import comparing, past
from registry.services.operations import clean_up
from registry.services.review import reminders


def define(name: str, *steps: Callable[[], object]) -> Any:
    """Return a task that runs these steps. Keep its name: during an upgrade, an older beat still sends it."""

    def run_steps() -> None:
        for step in steps:
            step()

    return shared_task(run_steps, name=f"registry.tasks.{name}")


deliver_outbox = define("deliver_outbox", outbox.deliver)
prune_outbox = define("prune_outbox", outbox.prune)
recheck = define("recheck", rechecks.recheck)
deliver_webhooks = define("deliver_webhooks", deliveries.deliver)
prune_deliveries = define("prune_deliveries", deliveries.prune)
remind = define("remind", reminders.remind, review_dates.announce, lifecycle.remind_of_ends)
announce_token_expiries = define("announce_token_expiries", token_expiry.announce)
survey = define("survey", surveys.run)
prune_uploads = define("prune_uploads", uploads.prune, attachments.prune)
read_followed_sources = define("read_followed_sources", followed_sources.read_due)
keep_time = define(
    "keep_time",
    heartbeat.beat,
    overrides.expire_due,
    schedules.release_due,
    rollouts.watch,
    delegations.announce_started,
)
prune_instances = define("prune_instances", instances.prune)
prune_scenario_results = define("prune_scenario_results", scenario_results.prune)
prune_alerts = define("prune_alerts", alerts.prune)
take_traffic_snapshot = define("take_traffic_snapshot", service_levels.take_snapshot)
sample_health = define("sample_health", health_history.sample)
observe = define("observe", comparing.run)
read_past_telemetry = define("read_past_telemetry", past.read_due)
read_topic_settings = define("read_topic_settings", topic_settings.read_due)
read_pact_brokers = define("read_pact_brokers", pact_broker.read_all)
run_synthetic_checks = define("run_synthetic_checks", synthetic_runs.run_due)
prune_synthetic_checks = define("prune_synthetic_checks", synthetic_runs.prune)
harvest = define("harvest", collecting.collect_all)
continue_searches = define("continue_searches", content_search.continue_searches)
count_depths = define("count_depths", depths.count_depths)
count_consumer_lags = define("count_consumer_lags", consumer_lag.count_lags)
prune_letters = define("prune_letters", collecting.prune)
drive_redrives = define("drive_redrives", sending.drive)
check_books = define("check_books", ledger.check, causes.recount_open)
clean_up_old = define("clean_up_old", clean_up.prune)
