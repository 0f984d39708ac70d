"""Gauges for the contents of the registry, which are queried at each scrape.

The gauges of the dead-letter ledger come from a check that runs every minute, and include its age.
"""

from collections.abc import Iterator

from django.db import connection
from prometheus_client.core import GaugeMetricFamily, Metric
from prometheus_client.registry import Collector

from registry.file_deliveries.metric import iter_samples
from registry.models import FileFeed
from registry.models.monitoring.alerting import TEST_DURATION
from registry.models.releases.instances import SILENT_AFTER
from registry.monitoring.rendering.proof_rules import TEST_LABELS, TEST_METRIC
from registry.monitoring.waiting_letters import WAITING


class ContentCollector(Collector):
    """Collects the metrics that are queried from the database."""

    def collect(self) -> Iterator[Metric]:
        for name, (text, labels, statement) in GAUGES.items():
            family = GaugeMetricFamily(name, text, labels=labels)
            with connection.cursor() as cursor:
                cursor.execute(statement)
                for *values, amount in cursor.fetchall():
                    family.add_metric([str(label_value) for label_value in values], float(amount or 0))
            yield family
        text = "Whether a file is missing after its deadline."
        family = GaugeMetricFamily("registry_file_missing", text, labels=("integration", "environment", "contract"))
        for feed, is_missing in iter_samples(FileFeed.objects.all()):
            family.add_metric([feed.integration__slug, feed.environment__slug, feed.contract], is_missing)
        yield family


SOURCE_LABELS = ("integration", "environment", "place")
_TEST_COLUMNS = ", ".join(f"coalesce(labels ->> '{label}', '')" for label in TEST_LABELS)
_RECENT_REPORTS = f"""registry_instancereport report
    JOIN registry_integration integration ON integration.id = report.integration_id
    JOIN registry_environment environment ON environment.id = report.environment_id
    WHERE integration.state <> 'retired'
        AND report.reported_at >= now() - interval '{SILENT_AFTER.total_seconds()} seconds'"""


def _build_sources_sql(amount: str, where: str) -> str:
    """Return an SQL statement over all active sources of dead letters. Both arguments must be constants."""
    return f"""SELECT coalesce(integration.slug, 'team/' || team.slug), environment.slug, source.place, {amount}
        FROM registry_deadlettersource source
        LEFT JOIN registry_integration integration ON integration.id = source.integration_id
        LEFT JOIN registry_team team ON team.id = source.team_id
        JOIN registry_broker broker ON broker.id = source.broker_id
        JOIN registry_environment environment ON environment.id = broker.environment_id
        WHERE source.is_active AND broker.is_active AND {where}"""  # noqa: S608


def _build_checks_sql(amount: str) -> str:
    """Return an SQL statement over all running synthetic checks. The argument must be a constant of this module."""
    return f"""SELECT integration.slug, environment.slug, checked.contract, {amount}
        FROM registry_syntheticcheck checked
        JOIN registry_integration integration ON integration.id = checked.integration_id
        JOIN registry_environment environment ON environment.id = checked.environment_id
        WHERE checked.due_at IS NOT NULL AND checked.outcome <> '' AND integration.state <> 'retired'"""  # noqa: S608


def _build_deliveries_sql(amount: str) -> str:
    """Return an SQL statement over what waits or was given up lately. The argument must be a constant."""
    return f"""SELECT channel, {amount} FROM (VALUES ('mail'), ('webhook')) AS channels (channel) LEFT JOIN (
            SELECT 'mail', created_at, given_up_at IS NULL FROM registry_outboxmessage
            WHERE delivered_at IS NULL AND kind IN ('mail', 'secret_mail')
                AND (given_up_at IS NULL OR given_up_at > now() - interval '1 day')
            UNION ALL
            SELECT 'webhook', delivery.created_at, state = 'waiting' FROM registry_delivery delivery
            JOIN registry_webhook webhook ON webhook.id = delivery.webhook_id AND webhook.is_active
            WHERE state = 'waiting' OR state = 'given_up' AND next_attempt_at > now() - interval '1 day'
        ) AS messages (channel, created_at, is_waiting) USING (channel) GROUP BY channel"""  # noqa: S608


GAUGES: dict[str, tuple[str, tuple[str, ...], str]] = {
    "registry_integrations": (
        "Integrations, by state.",
        ("state",),
        "SELECT state, count(*) FROM registry_integration GROUP BY state",
    ),
    "registry_reviews_open": (
        "Reviews that wait for signatures.",
        (),
        "SELECT count(*) FROM registry_review WHERE state = 'open'",
    ),
    "registry_reviews_oldest_open_seconds": (
        "How long the oldest open review has waited.",
        (),
        "SELECT extract(epoch FROM clock_timestamp() - min(submitted_at)) FROM registry_review WHERE state = 'open'",
    ),
    "registry_releases_served": (
        "Integrations whose settings are served, by environment.",
        ("environment",),
        """SELECT environment.slug, count(DISTINCT release.integration_id) FROM registry_environment environment
        LEFT JOIN registry_release release ON release.environment_id = environment.id GROUP BY environment.slug""",
    ),
    "registry_release_number": (
        "The last release number, by environment.",
        ("environment",),
        """SELECT environment.slug, counter.number FROM registry_environment environment
        JOIN registry_releasecounter counter ON counter.environment_id = environment.id""",
    ),
    "registry_token_expiry_seconds": (
        "Time until a token of a service or machine account expires, if it was used in the last 30 days.",
        ("token", "name", "holder", "environment"),
        """SELECT token.prefix, token.name, coalesce(system.slug, person.username), coalesce(environment.slug, ''),
            extract(epoch FROM token.expires_at - clock_timestamp())
        FROM registry_token token
        LEFT JOIN registry_system system ON system.id = token.system_id
        LEFT JOIN registry_environment environment ON environment.id = token.environment_id
        LEFT JOIN registry_person person ON person.id = token.person_id
        WHERE (token.kind = 'service' OR person.is_machine AND person.is_active)
            AND token.revoked_at IS NULL AND token.rotated_at IS NULL
            AND token.last_used_at > clock_timestamp() - interval '30 days'
            AND token.expires_at > clock_timestamp() - interval '1 day'""",
    ),
    "registry_outbox_waiting": (
        "Messages not delivered yet.",
        (),
        "SELECT count(*) FROM registry_outboxmessage WHERE delivered_at IS NULL AND given_up_at IS NULL",
    ),
    "registry_outbox_oldest_seconds": (
        "How long the oldest undelivered message has waited.",
        (),
        """SELECT extract(epoch FROM clock_timestamp() - min(created_at))
        FROM registry_outboxmessage WHERE delivered_at IS NULL AND given_up_at IS NULL""",
    ),
    "registry_outbox_failing": (
        "Undelivered messages whose delivery failed ten times or more.",
        (),
        """SELECT count(*) FROM registry_outboxmessage
        WHERE delivered_at IS NULL AND given_up_at IS NULL AND attempts >= 10""",
    ),
    "registry_deliveries_waiting": (
        "E-mails and webhook events that are not delivered yet.",
        ("channel",),
        _build_deliveries_sql("count(*) FILTER (WHERE is_waiting)"),
    ),
    "registry_deliveries_oldest_seconds": (
        "How long the oldest e-mail or webhook event has waited.",
        ("channel",),
        _build_deliveries_sql("extract(epoch FROM clock_timestamp() - min(created_at) FILTER (WHERE is_waiting))"),
    ),
    "registry_deliveries_given_up": (
        "E-mails and webhook events that were refused or given up in the last 24 hours.",
        ("channel",),
        _build_deliveries_sql("count(*) FILTER (WHERE NOT is_waiting)"),
    ),
    "registry_ledger_imbalance": (
        "Dead letters that don't match their attempts and redrives, at the last check."
        " Any value other than 0 is a fault in the registry.",
        (),
        "SELECT sum(imbalance) FROM registry_ledgerreading",
    ),
    "registry_ledger_checked_seconds": (
        "Time since the dead-letter ledger was checked, for the source that was checked longest ago.",
        (),
        """SELECT extract(epoch FROM clock_timestamp() - min(coalesce(reading.at, source.created_at)))
        FROM registry_deadlettersource source
        LEFT JOIN registry_ledgerreading reading ON reading.source_id = source.id""",
    ),
    "registry_dead_letters": (
        "Dead letters in the ledger, by state, when last checked.",
        ("integration", "environment", "state"),
        """SELECT coalesce(integration.slug, 'team/' || team.slug), environment.slug, counted.state,
            sum(counted.letters::bigint)
        FROM registry_ledgerreading reading
        CROSS JOIN LATERAL jsonb_each_text(reading.states) AS counted(state, letters)
        JOIN registry_deadlettersource source ON source.id = reading.source_id
        LEFT JOIN registry_integration integration ON integration.id = source.integration_id
        LEFT JOIN registry_team team ON team.id = source.team_id
        JOIN registry_broker broker ON broker.id = source.broker_id
        JOIN registry_environment environment ON environment.id = broker.environment_id
        WHERE counted.state <> 'parked_by_registry' GROUP BY 1, 2, 3""",
    ),
    "registry_dead_letters_waiting": (
        "Dead letters that wait for a person, when last counted.",
        SOURCE_LABELS,
        _build_sources_sql(WAITING, f"{WAITING} IS NOT NULL"),
    ),
    "registry_dead_letter_depth": (
        "Messages at the broker that were not taken, or are left there, when last counted.",
        SOURCE_LABELS,
        _build_sources_sql("source.depth", "source.depth IS NOT NULL"),
    ),
    "registry_dead_letter_oldest_seconds": (
        "Age of the oldest message at the broker, if the broker reports it.",
        SOURCE_LABELS,
        _build_sources_sql(
            "extract(epoch FROM clock_timestamp() - source.oldest_at)",
            "source.oldest_at IS NOT NULL AND source.depth > 0",
        ),
    ),
    "registry_dead_letter_source_up": (
        "Whether the last check of a source succeeded.",
        SOURCE_LABELS,
        _build_sources_sql("(source.trouble = '')::int", "source.looked_at IS NOT NULL"),
    ),
    "registry_consumer_lag": (
        "Messages that a consumer group has not finished, when last counted.",
        ("integration", "environment", "topic", "consumer_group"),
        """SELECT integration.slug, environment.slug, lag.topic, lag.consumer_group, max(lag.messages)
        FROM registry_consumerlag lag
        JOIN registry_broker broker ON broker.id = lag.broker_id
        JOIN registry_environment environment ON environment.id = broker.environment_id
        JOIN registry_indexedtopic topic ON topic.name = lag.topic AND topic.broker = broker.slug
            AND lag.consumer_group = ANY(topic.consumer_groups)
        JOIN registry_integration integration ON integration.in_force_id = topic.revision_id
        WHERE lag.messages IS NOT NULL AND integration.state <> 'retired' GROUP BY 1, 2, 3, 4""",
    ),
    "registry_integration_instances": (
        "Instances that have reported lately. There is no series if none has.",
        ("integration", "environment"),
        f"SELECT integration.slug, environment.slug, count(*) FROM {_RECENT_REPORTS} GROUP BY 1, 2",  # noqa: S608
    ),
    "registry_integration_circuit_forced_open": (
        "Circuit breakers that an override holds open.",
        ("integration", "environment", "contract"),
        """SELECT DISTINCT integration.slug, environment.slug, contract.key, 1 FROM registry_override override
        JOIN registry_integration integration ON integration.id = override.integration_id
        JOIN registry_environment environment ON environment.id = override.environment_id,
            jsonb_each(override.patch -> 'contracts') contract
        WHERE override.ended_at IS NULL AND contract.value #>> '{circuit_breaker,forced}' = 'open'""",
    ),
    TEST_METRIC: (
        "Test alerts that were sent lately.",
        TEST_LABELS,
        f"""SELECT {_TEST_COLUMNS}, 1 FROM registry_alerttest
        WHERE sent_at > now() - interval '{TEST_DURATION.total_seconds()} seconds'""",  # noqa: S608
    ),
    "registry_synthetic_check_up": (
        "Whether the last run of a synthetic check passed.",
        ("integration", "environment", "contract"),
        _build_checks_sql("(checked.outcome = 'passed')::int"),
    ),
    "registry_synthetic_check_duration_seconds": (
        "How long the last run of a synthetic check took.",
        ("integration", "environment", "contract"),
        _build_checks_sql("checked.duration_ms / 1000.0"),
    ),
}
"""The help text, labels and SQL of each gauge. A row of the SQL has the labels' values, and then the number."""
