"""Background tasks. Each task only calls a service, which reads its work from the database."""

from celery import shared_task

from registry.dead_letters import causes, ledger
from registry.dead_letters.collection import collecting
from registry.dead_letters.connecting import consumer_lag, depths, topic_settings
from registry.dead_letters.content import content_search
from registry.dead_letters.redrives import jobs, sending
from registry.services import outbox
from registry.services.accounts import delegations
from registry.services.audit import webhook_queue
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


@shared_task(name=outbox.TASK)  # type: ignore[untyped-decorator]
def deliver_outbox() -> None:
    outbox.deliver()


@shared_task(name="registry.tasks.prune_outbox")  # type: ignore[untyped-decorator]
def prune_outbox() -> None:
    outbox.prune()


@shared_task(name="registry.tasks.recheck")  # type: ignore[untyped-decorator]
def recheck() -> None:
    rechecks.recheck()


@shared_task(name=webhook_queue.TASK)  # type: ignore[untyped-decorator]
def deliver_webhooks() -> None:
    deliveries.deliver()


@shared_task(name="registry.tasks.prune_deliveries")  # type: ignore[untyped-decorator]
def prune_deliveries() -> None:
    deliveries.prune()


@shared_task(name="registry.tasks.remind")  # type: ignore[untyped-decorator]
def remind() -> None:
    reminders.remind()
    review_dates.announce()
    lifecycle.remind_of_ends()


@shared_task(name="registry.tasks.announce_token_expiries")  # type: ignore[untyped-decorator]
def announce_token_expiries() -> None:
    token_expiry.announce()


@shared_task(name="registry.tasks.survey")  # type: ignore[untyped-decorator]
def survey() -> None:
    surveys.run()


@shared_task(name="registry.tasks.prune_uploads")  # type: ignore[untyped-decorator]
def prune_uploads() -> None:
    uploads.prune()
    attachments.prune()


@shared_task(name="registry.tasks.read_followed_sources")  # type: ignore[untyped-decorator]
def read_followed_sources() -> None:
    followed_sources.read_due()


@shared_task(name="registry.tasks.keep_time")  # type: ignore[untyped-decorator]
def keep_time() -> None:
    """Run what is due: end overrides, make scheduled releases, watch rollouts, and start delegations."""
    heartbeat.beat()
    overrides.expire_due()
    schedules.release_due()
    rollouts.watch()
    delegations.announce_started()


@shared_task(name="registry.tasks.prune_instances")  # type: ignore[untyped-decorator]
def prune_instances() -> None:
    instances.prune()


@shared_task(name="registry.tasks.prune_scenario_results")  # type: ignore[untyped-decorator]
def prune_scenario_results() -> None:
    scenario_results.prune()


@shared_task(name="registry.tasks.prune_alerts")  # type: ignore[untyped-decorator]
def prune_alerts() -> None:
    alerts.prune()


@shared_task(name="registry.tasks.take_traffic_snapshot")  # type: ignore[untyped-decorator]
def take_traffic_snapshot() -> None:
    service_levels.take_snapshot()


@shared_task(name="registry.tasks.sample_health")  # type: ignore[untyped-decorator]
def sample_health() -> None:
    health_history.sample()


@shared_task(name="registry.tasks.observe")  # type: ignore[untyped-decorator]
def observe() -> None:
    comparing.run()


@shared_task(name="registry.tasks.read_past_telemetry")  # type: ignore[untyped-decorator]
def read_past_telemetry() -> None:
    past.read_due()


@shared_task(name="registry.tasks.read_topic_settings")  # type: ignore[untyped-decorator]
def read_topic_settings() -> None:
    topic_settings.read_due()


@shared_task(name="registry.tasks.read_pact_brokers")  # type: ignore[untyped-decorator]
def read_pact_brokers() -> None:
    pact_broker.read_all()


@shared_task(name="registry.tasks.run_synthetic_checks")  # type: ignore[untyped-decorator]
def run_synthetic_checks() -> None:
    synthetic_runs.run_due()


@shared_task(name="registry.tasks.prune_synthetic_checks")  # type: ignore[untyped-decorator]
def prune_synthetic_checks() -> None:
    synthetic_runs.prune()


@shared_task(name="registry.tasks.harvest")  # type: ignore[untyped-decorator]
def harvest() -> None:
    collecting.collect_all()


@shared_task(name=content_search.TASK)  # type: ignore[untyped-decorator]
def continue_searches() -> None:
    content_search.continue_searches()


@shared_task(name="registry.tasks.count_depths")  # type: ignore[untyped-decorator]
def count_depths() -> None:
    depths.count_depths()


@shared_task(name="registry.tasks.count_consumer_lags")  # type: ignore[untyped-decorator]
def count_consumer_lags() -> None:
    consumer_lag.count_lags()


@shared_task(name="registry.tasks.prune_letters")  # type: ignore[untyped-decorator]
def prune_letters() -> None:
    collecting.prune()


@shared_task(name=jobs.TASK)  # type: ignore[untyped-decorator]
def drive_redrives() -> None:
    sending.drive()


@shared_task(name="registry.tasks.check_books")  # type: ignore[untyped-decorator]
def check_books() -> None:
    ledger.check()
    causes.recount_open()


@shared_task(name="registry.tasks.clean_up_old")  # type: ignore[untyped-decorator]
def clean_up_old() -> None:
    clean_up.prune()
