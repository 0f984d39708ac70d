"""When a broker's answer doesn't show that a message was taken."""

from registry.dead_letters import destinations, sources
from registry.dead_letters.brokers.rabbitmq_management import LIVE_COUNTS
from registry.dead_letters.redrives import consumption
from registry.models import RedriveItem, Team
from tests import letters
from tests.registry.dead_letters import stand_ins


def test_nobody_names_a_consumer_group(source, stream, ops_on_call, paul):
    stream.remove_groups()
    team_source = sources.define_and_copy(Team.objects.get(slug="payments"), source.broker, place="dead", by=paul)
    destinations.add(team_source, topic=stream.name, by=paul)
    job = letters.create_redrive_attempt(letters.create_letter(team_source), by=ops_on_call).item.job
    job.destination = stream.name
    consumption.record_reading(job)
    item = RedriveItem.objects.get()
    assert item.broker_note == "Neither the design nor the broker names a consumer group."
    assert item.is_read_assumed


def test_one_empty_reading_of_a_retry_queue_shows_nothing(catalog, approved, ops_on_call, file_host, monkeypatch):
    stand_ins.report_empty_queues(monkeypatch)
    file_host.files = {
        "/api/overview?columns=disable_stats,rates_mode": '{"disable_stats": true}',
        "/api/queues/%2F?columns=name,type,messages": '[{"name": "mail"}, {"name": "mail.DQ"}]',
        f"/api/queues/%2F/mail.DQ?{LIVE_COUNTS}": '{"messages": 0}',
    }
    address = {"url": f"amqp://127.0.0.1:{file_host.server_port}", "management_url": file_host.url}
    broker = letters.create_broker(catalog.environments["production"], kind="rabbitmq", **address)
    source = letters.create_source(approved, broker, by=ops_on_call, topic="mail", topic_kind="classic")
    job = letters.create_redrive_attempt(letters.create_letter(source), by=ops_on_call).item.job
    job.needs_evidence = True
    consumption.record_reading(job)
    item = RedriveItem.objects.get()
    assert (item.read_at, item.broker_note) == (None, "Its retry queues have to stay empty for some seconds.")
