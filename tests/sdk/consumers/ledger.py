"""The consumer's own database, which says what really happened."""

import json

from integration_registry import schema
from sdk_contract.registry import INTEGRATION, TOKEN

from server.places import PROJECT

CASES = json.loads((PROJECT / "sdk/contract/messages.json").read_text("utf-8"))
EVENT_IDS = "SELECT event_id FROM processed_events WHERE event_id <> 'deduplication-window'"
TABLES = """
DROP SCHEMA public CASCADE;
CREATE SCHEMA public;
CREATE TABLE effects (event text);
CREATE TABLE checked_at_commit (number integer UNIQUE DEFERRABLE INITIALLY DEFERRED);
CREATE TABLE disconnects_at_commit (number integer);
CREATE FUNCTION disconnect() RETURNS trigger LANGUAGE plpgsql AS
    'BEGIN PERFORM pg_terminate_backend(pg_backend_pid()); PERFORM pg_sleep(5); RETURN NULL; END';
CREATE CONSTRAINT TRIGGER disconnect AFTER INSERT ON disconnects_at_commit INITIALLY DEFERRED
    FOR EACH ROW EXECUTE FUNCTION disconnect();
"""


class Ledger:
    """A sequence for each event counts its tries, because no rollback undoes that."""

    def __init__(self, connection):
        self.execute = connection.execute
        self.address = {name: getattr(connection.info, name) for name in ("host", "port", "user", "password")}
        self.address["name"] = connection.info.dbname
        self.url = "postgresql://{host}:{port}/{name}?user={user}&password={password}".format(**self.address)
        self.execute("SET lock_timeout = '10s'")
        self.execute(TABLES + schema())
        for event in CASES["events"]:
            self.execute(f"CREATE SEQUENCE tries_{event}")

    def count_tries(self, event):
        return self.execute(f"SELECT last_value * is_called::integer FROM tries_{event}").fetchone()[0]

    def count_effects(self, event):
        return self.execute("SELECT count(*) FROM effects WHERE event = %s", [event]).fetchone()[0]

    def list_ids(self):
        return [event_id for (event_id,) in self.execute(EVENT_IDS)]

    def count_open_transactions(self):
        return self.execute("SELECT count(*) FROM pg_stat_activity WHERE state LIKE 'idle in%'").fetchone()[0]

    def age_ids(self, interval):
        self.execute("UPDATE processed_events SET processed_at = processed_at - %s::interval", [interval])

    def lapse_windows(self):
        """As if no process had stated its windows for years."""
        earlier_name = r"regexp_replace(consumer_group, ':00\d(\d{9}):', ':000\1:')"
        self.execute(f"UPDATE processed_events SET consumer_group = {earlier_name}")


def list_handler_steps(event, handler):
    effect = {"sql": f"INSERT INTO effects VALUES ('{event}')"}
    return [effect, {"sql": f"SELECT nextval('tries_{event}')"}, *CASES["handlers"][handler]]


def sign_topics(registry, topics=CASES["topics"], **parts):
    registry.serve(registry.signed(json.loads(registry.release(1).body) | {"topics": topics, **parts}))


def start(consumer, registry, ledger, topics, *, is_off=False):
    access = {"url": registry.url, "token": TOKEN, "integration": INTEGRATION}
    if is_off:
        access["mode"] = "off"
    consumer.query("start", **access, group=CASES["group"], topics=list(topics), database=ledger.address)
