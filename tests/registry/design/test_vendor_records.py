"""A vendor's webhooks and an upload can be stated without inventing anything."""

from registry.design.record import documents
from registry.design.rules import check
from registry.exporting.topology import render_topology_svg, write_topology_mermaid

PARTIES = [{"role": "consumer", "system": "shop"}, {"role": "provider", "system": "vendor"}]


def test_events_by_webhook_need_no_topic() -> None:
    event = {"name": "charge.refunded", "published_by": "vendor", "consumed_by": ["shop"], "envelope": "none"}
    event |= {"webhook": "POST /hooks", "redelivery_period": "P3D"}
    record = documents.parse({"overview": {"type": "bidirectional"}, "parties": PARTIES, "events": [event]})
    assert not {"topics-missing", "ordering-missing", "event-incomplete"} & {finding.code for finding in check(record)}
    assert "vendor publishes to POST /hooks; shop consumes it." in render_topology_svg(record)
    assert "[[" not in write_topology_mermaid(record)
    without_webhook = documents.replace_value(record, "events[charge.refunded].webhook", None)
    assert "topics-missing" in {finding.code for finding in check(without_webhook)}


def test_upload_is_drawn_from_the_consumer() -> None:
    definition = {"written_by": "consumer", "file_pattern": "sales_YYYYMMDD.csv", "bad_file": "It is deleted."}
    contract = {"name": "sales", "protocol": "file", "consumer": "shop", "provider": "vendor", "definition": definition}
    record = documents.parse({"parties": PARTIES, "contracts": [contract]})
    assert "file-name-fixed" not in {finding.code for finding in check(record)}
    assert "shop uploads files to vendor" in render_topology_svg(record)
    assert "fetch" not in render_topology_svg(record)
    assert "Write" not in write_topology_mermaid(record)
