"""Brokers, and the sources of dead letters."""

from typing import Annotated

from django.db.models import QuerySet
from pydantic import AfterValidator

from registry.access import permissions
from registry.configuration.base import (
    Entry,
    Fields,
    FindDraft,
    IdFacts,
    Names,
    Reference,
    Resource,
    Saved,
    one_of,
    refuse,
)
from registry.dead_letters import destinations, removal, sources
from registry.dead_letters.connecting import connections
from registry.dead_letters.designs import DesignedTopic, find_designed_topic, list_designed_masks, list_naming_topics
from registry.dead_letters.sources import Mode, Partitioner, Policy
from registry.models import Broker, DeadLetterSource, Environment, Integration, Person, Team
from registry.models.dead_letters.sources import DEFAULT_RETENTION_DAYS

PLACE_FIELDS = ("topic", "topic_kind", "place", "place_kind")


class BrokerEntry(Entry):
    """A message broker in one environment."""

    slug: str
    """The name used in design records."""
    environment: Annotated[str, Reference(Environment, "environment")]
    """The slug of the environment."""
    kind: Annotated[str, one_of(Broker.Kind.values)]
    """The product."""
    url: str
    """The address, without a password."""
    credentials: str = ""
    """Where user:password is stored: `env:BROKER_…` or `file:/…`. For AWS also `aws:default` or `aws:PROFILE`."""
    authority: str = ""
    """The file with the authorities that sign the broker's certificate: `file:/…`."""
    client_certificate: str = ""
    """The file with the registry's own certificate."""
    client_key: str = ""
    """The file with its key, if that is another one."""
    token_url: str = ""
    """For OAUTHBEARER: the endpoint that exchanges the credentials for a token."""
    token_scope: str = ""
    """The scope that is requested there."""
    management_url: str = ""
    """For RabbitMQ: the address of its management API, which lists queues and bindings."""
    schema_registry_url: str = ""
    """The schema registry with which Avro and Protobuf bodies are decoded."""
    schema_registry_credentials: str = ""
    """Where its user:password is stored, as for `credentials`."""
    is_active: bool = True
    """Whether the registry connects to it."""


class Brokers(Resource[Broker]):
    name = "brokers"
    noun = "broker"
    entry = BrokerEntry
    facts = IdFacts
    key = ("environment", "slug")
    address = "id"
    fixed = ("slug", "environment", "kind")
    # Only administrators see where credentials are stored.
    require_reader = require_writer = staticmethod(permissions.require_broker_editor)
    delete = staticmethod(removal.delete_broker)

    def select(self) -> QuerySet[Broker]:
        return Broker.objects.select_related("environment")

    def save(self, arguments: Fields, row: Broker | None, *, by: Person) -> Saved[Broker]:
        return Saved(connections.save(**arguments, broker=row, by=by))


class DestinationEntry(Entry):
    """Where the messages of one origin may be redriven."""

    origin: str
    """The topic or queue in which they failed."""
    consumer: str = ""
    """The consumer group in which they failed. Empty for any."""
    topic: str
    """The topic, queue or exchange to which they are sent."""
    topic_kind: str = ""
    """For RabbitMQ: quorum, classic, stream or exchange."""


def _sort_destinations(entries: list[DestinationEntry]) -> list[DestinationEntry]:
    return sorted(entries, key=lambda entry: (entry.origin, entry.consumer))


class SourceFacts(IdFacts):
    unconfirmed_destinations: list[str]
    """The topics whose first redrive takes a second person, under the rule `by_design`."""


class SourceSettingsEntry(Entry):
    """A queue, stream or topic with dead letters. It belongs to an integration or to a team."""

    integration: Annotated[str | None, Reference(Integration, "integration")] = None
    """The slug of the integration. Without it and `team`, the approved design that names the broker and the place."""
    team: Annotated[str | None, Reference(Team, "team")] = None
    """The slug of the team, for a source without an integration."""
    environment: Annotated[str, Reference(Environment, "environment")]
    """The slug of the environment."""
    broker: str
    """The slug of the broker."""
    topic: str = ""
    """The topic or queue of the design, to which messages are redriven. Empty for a team's source."""
    topic_kind: str = ""
    """For RabbitMQ: quorum, classic, stream or exchange."""
    place: str
    """The dead-letter queue, stream or topic."""
    place_kind: str = ""
    """For RabbitMQ: quorum, classic or stream. For Redis: the field with the body."""
    mode: Annotated[str, one_of(Mode.values)] = "counts"
    """Whether messages are only counted, copied (`cursor`), or taken over (`consume`)."""
    agreed: bool = False
    """Accepts the side effects of a mode that reads messages. Without it, the refusal describes them."""
    masked: Names = []
    """Fields and headers whose values are hidden."""
    searchable: Names = []
    """Fields and headers whose values are stored in clear text for searching."""
    retention_days: int = DEFAULT_RETENTION_DAYS
    """How long the contents of messages are kept."""
    max_redrives: int = 3
    """How often a message may be redriven."""
    unknown_policy: Annotated[str, one_of(("", *Policy.values))] = ""
    """What happens after an uncertain delivery. Empty to follow the design."""
    returns_within_seconds: int = 600
    """A retried message counts as processed if it doesn't fail again within this time after its acknowledgement."""
    origin_aliases: Names = []
    """Other topics, queues and exchanges whose failed messages belong to the topic."""
    destinations: Annotated[list[DestinationEntry], AfterValidator(_sort_destinations)] = []
    """Further destinations."""
    partitioner: Annotated[str, one_of(Partitioner.values)] = "original"
    """How the partition of a redriven Kafka message is chosen."""
    error_class_header: str = ""
    """The header, or the path of a field in the body, in which the team's own code names the error's class."""
    error_message_header: str = ""
    """The header or field with the error's message."""
    stack_header: str = ""
    """The header or field with the stack."""
    origin_header: str = ""
    """The header or field with the topic or queue in which the message failed."""
    id_header: str = ""
    """The header or field with the ID of a message that has no other."""
    consumer_header: str = ""
    """The header or field with the consumer group that failed."""
    attempts_header: str = ""
    """The header or field with the number of tries."""
    failed_at_header: str = ""
    """The header or field with the time of the failure."""
    event_type_header: str = ""
    """The header or field with the type of the event."""
    original_message_field: str = ""
    """If dead letters are envelopes: the field with the message that failed. A redrive sends only that."""
    is_original_base64: bool = False
    """Whether that field is in Base64."""
    original_key_field: str = ""
    """The header or field with the key of the message that failed."""
    original_headers_field: str = ""
    """The field with its headers, as an object."""
    removed_headers: Names = []
    """Further headers that a redrive doesn't send, such as a count of retries."""
    is_active: bool = True
    """Whether the source is read."""


class DeadLetterSources(Resource[DeadLetterSource]):
    name = "dead-letter-sources"
    noun = "dead-letter source"
    entry = SourceSettingsEntry
    facts = SourceFacts
    key = ("environment", "broker", "place")
    address = "id"
    fixed = ("integration", "team", "environment", "broker", *PLACE_FIELDS)
    require_reader = staticmethod(permissions.require_broker_reader)
    require_writer = staticmethod(permissions.require_any_source_keeper)
    delete = staticmethod(removal.delete_source)

    def select(self) -> QuerySet[DeadLetterSource]:
        rows = DeadLetterSource.objects.select_related("integration", "team", "broker__environment")
        return rows.prefetch_related("destinations").order_by("id")

    def read_special(self, row: DeadLetterSource) -> Fields:
        rules = sorted(row.destinations.all(), key=lambda rule: (rule.origin, rule.consumer))
        return {
            "destinations": [destinations.to_entry(rule) for rule in rules],
            "unconfirmed_destinations": [rule.topic for rule in rules if rule.is_unconfirmed],
            "environment": row.broker.environment.slug,
            "broker": row.broker.slug,
            "agreed": row.mode != Mode.COUNTS,
        }

    def list_differences(self, row: DeadLetterSource, fields: Fields) -> list[str]:
        ignored = {"agreed"}
        if fields["integration"] is None and fields["team"] is None:
            ignored |= {"integration", "team"}
        if fields["team"] is None and not fields["topic"]:
            ignored.add("topic")
        differences = [name for name in super().list_differences(row, fields) if name not in ignored]
        # No file can take away the masks of a design, so one that lacks them would differ for ever.
        if "masked" in differences and {*fields["masked"], *list_designed_masks(row)} == set(row.masked):
            differences.remove("masked")
        return differences

    def read_kept(self, row: DeadLetterSource) -> Fields:
        """Don't keep `agreed`, because the agreement to one mode doesn't cover another."""
        return self.read(row) | {"agreed": False}

    def find_delay(self, fields: Fields, find_draft: FindDraft) -> str:
        if fields["integration"] is None:
            return ""
        integration = Integration.objects.filter(slug=fields["integration"]).first()
        if integration and find_designed_topic(integration, fields["topic"]):
            return ""
        draft = find_draft(fields["integration"])
        if draft and any(topic.name == fields["topic"] for topic in draft.topics):
            return f"Apply again when {fields['integration']} is approved with the topic {fields['topic']}."
        return ""

    def save(self, arguments: Fields, row: DeadLetterSource | None, *, by: Person) -> Saved[DeadLetterSource]:
        integration, team = arguments.pop("integration"), arguments.pop("team")
        if integration and team:
            refuse("integration", "or team is needed, and not both", "Name the one that the source belongs to.")
        stated_owner = integration or team
        owner = row.owner if row else stated_owner
        mode = arguments.pop("mode")
        agreed = arguments.pop("agreed")
        if owner:
            permissions.require_source_keeper(by, owner)
        destination_entries = arguments.pop("destinations")
        broker = _get_broker(arguments.pop("broker"), arguments.pop("environment"))
        place = {name: arguments.pop(name) for name in PLACE_FIELDS}
        if row is None and team is None and not (integration and place["topic"]):
            topic = _choose_topic(broker, place["place"], integration, place["topic"])
            owner, place["topic"] = topic.integration, topic.name
        is_active = arguments.pop("is_active")
        source = row or sources.define(owner, broker, **place, **arguments, by=by)
        source = sources.change(source, **arguments, is_active=is_active, by=by)
        destinations.replace_all(source, destination_entries, by=by)
        return Saved(source if mode == source.mode else sources.change_mode(source, mode, agreed=agreed, by=by))


def _choose_topic(broker: Broker, place: str, integration: Integration | None, name: str) -> DesignedTopic:
    """Return the one topic of an approved design that names the place, and fits what the entry states."""
    if integration is None:
        sources.require_new_place(broker, place)
    topics = list_naming_topics(broker, place)
    if integration:
        topics = [topic for topic in topics if topic.integration == integration]
    if name:
        topics = [topic for topic in topics if topic.name == name]
    if len(topics) > 1:
        choices = ", ".join(f"{topic.integration.slug} with {topic.name}" for topic in topics)
        refuse("topic", "is not clear, because several name this queue", f"State integration and topic: {choices}.")
    if not topics and integration:
        refuse("topic", "is missing", "Name the topic of the design to which messages are redriven.")
    if not topics:
        message = "or team is needed, because no approved design names this broker and queue"
        refuse("integration", message, "Name the one that the source belongs to.")
    return topics[0]


def _get_broker(slug: str, environment: Environment) -> Broker:
    broker = Broker.objects.filter(slug=slug, environment=environment).first()
    if broker is None:
        message = f"there is no broker {slug[:100]!r} in {environment.slug}"
        refuse("broker", message, "Correct the name, or add the broker.")
    return broker
