"""Forms for brokers and sources of dead letters."""

import re
from typing import Any

from django import forms
from django.conf import settings
from django.http import QueryDict

from console.forms import older_tabs
from console.forms.common import SLUG_HELP
from console.forms.form_pages import FormData
from console.forms.numbers import parse_number
from registry.dead_letters.brokers import BROKERS
from registry.dead_letters.connecting.broker_secrets import VARIABLE_PREFIX
from registry.dead_letters.designs import DesignedTopic
from registry.document.fields.lists import escape_value, split_values
from registry.models import Broker, DeadLetterSource, Environment
from registry.models.dead_letters.sources import DEFAULT_RETENTION_DAYS

KINDS_HELP = (
    "Required for RabbitMQ: quorum, classic or stream. Redis Streams: the field that contains the body, if its name"
    " is not “body”. Leave empty for other brokers."
)
SECURITY_FIELDS = ("credentials", "authority", "client_certificate", "client_key", "token_url", "token_scope")
LIST_FIELDS = ("masked", "searchable")
RARE_FIELDS = ("searchable", "returns_within_seconds", "unknown_policy", "partitioner")
READING_FIELDS = ("mode", "agreed")
POLICIES = (("", "As in the design"), *DeadLetterSource.UnknownPolicy.choices)


def build_kind_field(broker: Broker, kinds: tuple[str, ...]) -> forms.Field | None:
    """Return the field for the kind of a place, or None if the broker has only one."""
    if kinds:
        return forms.ChoiceField(label="Kind", choices=[("", "Choose…"), *((kind, kind) for kind in kinds)])
    if BROKERS[broker.kind].has_free_kinds:
        help_text = "Leave it empty if the field is named “body”."
        return forms.CharField(required=False, max_length=20, label="Field with the body", help_text=help_text)
    return None


def parse_rate(typed_rate: str) -> int | None:
    """Return None if no rate was typed, and 0 if it is no number. It may have separators of thousands."""
    text = re.sub(r"(?<=\d)[ ,.'](?=\d{3}$)", "", typed_rate)
    if not text:
        return None
    return parse_number(text) or 0


def _build_code_field(label: str, help_text: str = "", *, max_length: int = 300) -> forms.CharField:
    widget = forms.TextInput(attrs={"autocomplete": "off", "spellcheck": "false"})
    return forms.CharField(required=False, max_length=max_length, label=label, help_text=help_text, widget=widget)


class BrokerForm(forms.Form):
    """A broker in one environment."""

    slug = forms.CharField(max_length=100, label="Name", help_text=f"The name that design records use. {SLUG_HELP}")
    environment = forms.ModelChoiceField(Environment.objects.all(), empty_label="Choose…")
    kind = forms.ChoiceField(choices=[("", "Choose…"), *Broker.Kind.choices])
    url = forms.CharField(
        max_length=500,
        label="URL",
        help_text="Without user and password, such as amqps://rabbit.example.com:5671/orders.",
        widget=forms.TextInput(attrs={"inputmode": "url", "autocomplete": "off", "spellcheck": "false"}),
    )
    username = _build_code_field("User name", "For SQS, the access key.")
    password = forms.CharField(
        required=False,
        strip=False,
        help_text="It is stored encrypted.",
        widget=forms.PasswordInput(attrs={"autocomplete": "new-password"}),
    )
    removes_password = forms.BooleanField(required=False, label="Remove the stored password")
    credentials = _build_code_field(
        "Credentials",
        f"Instead of typing a password, enter where user:password is stored: env:{VARIABLE_PREFIX}… or"
        f" file:{settings.BROKER_SECRETS}/… For SQS and MSK, aws:default uses the registry's own AWS role.",
    )
    authority = _build_code_field("CA certificate", "The PEM file of a private certificate authority: file:/…")
    client_certificate = _build_code_field("Client certificate", "A PEM file: file:/…")
    client_key = _build_code_field("Client key", "Only needed if the key isn't in the certificate's file.")
    token_url = _build_code_field(
        "Token endpoint",
        "For Kafka with ?sasl=OAUTHBEARER. Credentials are client:secret with an endpoint, or the token without one.",
        max_length=500,
    )
    token_scope = _build_code_field("Token scope")
    management_url = _build_code_field(
        "Management API",
        "For RabbitMQ, such as https://rabbit.example.com:15671. It lists queues, and shows whether redriven"
        " messages were taken. The broker's password is sent to it.",
        max_length=500,
    )
    schema_registry_url = _build_code_field(
        "Schema registry",
        "For Avro and Protobuf messages. Apicurio's URL ends in /apis/registry/v3 or v2.",
        max_length=500,
    )
    schema_registry_credentials = _build_code_field(
        "Schema registry credentials", "Where its user:password or token is stored."
    )
    is_active = forms.BooleanField(required=False, initial=True, label="In use")

    def __init__(self, *args: Any, broker: Broker | None = None, **kwargs: Any) -> None:
        super().__init__(*args, **kwargs)
        for name in ("slug", "environment", "kind"):
            self.fields[name].disabled = broker is not None
        if broker and broker.sealed_password:
            self.fields[
                "password"
            ].help_text = "Leave it empty to keep the stored one. If you change the host, enter it again."
        else:
            del self.fields["removes_password"]

    @classmethod
    def build_initial(cls, broker: Broker) -> FormData:
        initial = {name: getattr(broker, name, None) for name in cls.declared_fields}
        return initial | {"password": older_tabs.mark_secret(broker.sealed_password)}

    @staticmethod
    def to_arguments(cleaned: FormData) -> FormData:
        """Return the values as the service expects them."""
        arguments = cleaned | {"password": cleaned["password"] or None}
        if arguments.pop("removes_password", False):
            arguments |= {"username": "", "password": ""}
        return arguments

    @property
    def main_fields(self) -> list[forms.BoundField]:
        return [field for field in self if field.name not in SECURITY_FIELDS]

    @property
    def security_fields(self) -> list[forms.BoundField]:
        return [self[name] for name in SECURITY_FIELDS]

    @property
    def uses_security_fields(self) -> bool:
        return any(field.value() or field.errors for field in self.security_fields)


class SourceSettingsForm(forms.Form):
    """How messages of a source are stored and redriven."""

    masked = forms.CharField(
        required=False,
        widget=forms.Textarea(attrs={"rows": 3, "spellcheck": "false"}),
        label="Masked",
        help_text="Fields of bodies, such as customer.email, and headers whose values are hidden everywhere, also in"
        " errors, keys and messages that are already stored. One per line. Fields marked x-pii in the design are"
        " hidden too.",
    )
    searchable = forms.CharField(
        required=False,
        widget=forms.Textarea(attrs={"rows": 3, "spellcheck": "false"}),
        label="Searchable",
        help_text="Full paths and headers for the API's filter, one per line. Their values are stored unencrypted.",
    )
    retention_days = forms.IntegerField(
        initial=DEFAULT_RETENTION_DAYS,
        label="Kept for",
        help_text="After this time, the content is deleted. Messages that wait for a decision are kept.",
    )
    max_redrives = forms.IntegerField(
        initial=3,
        label="Redriven at most",
        help_text="Messages that fail more often are left out until you reopen them.",
    )
    returns_within_seconds = forms.IntegerField(
        initial=600,
        label="Back within",
        help_text="A redriven message is closed if it doesn't come back within this time after a consumer took it.",
    )
    unknown_policy = forms.ChoiceField(choices=POLICIES, required=False, label="When delivery is uncertain")
    partitioner = forms.ChoiceField(
        choices=DeadLetterSource.Partitioner.choices, required=False, label="Kafka partition"
    )

    units = {"retention_days": "days", "max_redrives": "times", "returns_within_seconds": "seconds"}

    @property
    def main_fields(self) -> list[forms.BoundField]:
        return [field for field in self if field.name not in (*RARE_FIELDS, *READING_FIELDS)]

    @property
    def rare_fields(self) -> list[forms.BoundField]:
        return [field for field in self if field.name in RARE_FIELDS]

    @classmethod
    def to_arguments(cls, cleaned: FormData) -> FormData:
        """Return the values as the service expects them."""
        values = cleaned | {name: split_values(cleaned[name]) for name in LIST_FIELDS}
        if not values.get("partitioner"):
            values.pop("partitioner", None)
        return values


class EditSourceForm(SourceSettingsForm):
    """The same settings for an existing source, and how it is read."""

    is_active = forms.BooleanField(
        required=False, label="In use", help_text="If not selected, the registry doesn't check this source."
    )
    mode = forms.ChoiceField(choices=DeadLetterSource.Mode.choices, label="Reading")
    agreed = forms.MultipleChoiceField(
        choices=DeadLetterSource.Mode.choices, required=False, label="I confirm this for this source"
    )

    def __init__(self, posted: QueryDict | None, *, initial: FormData, broker: Broker) -> None:
        super().__init__(posted, initial=initial)
        if not BROKERS[broker.kind].has_partitions:
            del self.fields["partitioner"]

    @classmethod
    def build_initial(cls, source: DeadLetterSource) -> FormData:
        initial = {name: getattr(source, name) for name in cls.declared_fields if name != "agreed"}
        return initial | {name: "\n".join(map(escape_value, initial[name])) for name in LIST_FIELDS}


class BrokerField(forms.ModelChoiceField):  # type: ignore[type-arg]  # generic for the checker only
    """A broker, labelled so that brokers with the same name in other environments can be told apart."""

    def label_from_instance(self, obj: Any) -> str:
        return f"{obj.slug}, {obj.environment.name} ({obj.get_kind_display()})"


class DesignField(forms.ChoiceField):
    """One of the topics that name a queue. It is only a question if there are several."""

    widget = forms.RadioSelect
    default_error_messages = {"required": "Several topics name this queue. Choose the one that it belongs to."}

    def __init__(self, topics: list[DesignedTopic]) -> None:
        self.topics = {f"{topic.integration.slug}:{topic.name}": topic for topic in topics}
        super().__init__(label="Design", choices=[(key, str(topic)) for key, topic in self.topics.items()])

    def clean(self, value: Any) -> DesignedTopic:
        return self.topics[super().clean(value)]


def build_topic_kind_field(broker: Broker) -> forms.Field:
    """The broker's list has the kinds of its queues, but not of exchanges."""
    choices = [("", "As the broker lists it"), *((kind, kind) for kind in BROKERS[broker.kind].topic_kinds)]
    return forms.ChoiceField(required=False, label="Kind of the design's topic", choices=choices)


class KindField(forms.CharField):
    is_sometimes_required = True
    """It depends on the chosen broker, so the label doesn't say “optional”."""

    def __init__(self, *, label: str) -> None:
        super().__init__(required=False, max_length=20, label=label, help_text=KINDS_HELP)


class SourceForm(SourceSettingsForm):
    """A new source: a topic, and where its failed messages are stored."""

    broker = BrokerField(Broker.objects.none(), empty_label="Choose…")
    topic = forms.ChoiceField(help_text="The topic in the approved design that messages are sent back to.")
    topic_kind = KindField(label="Kind of topic")
    place = forms.CharField(max_length=300, help_text="The queue, stream or topic that receives failed messages.")
    place_kind = KindField(label="Kind of place")
    field_order = ("broker", "topic", "topic_kind", "place", "place_kind")

    def __init__(self, *args: Any, topics: list[str], **kwargs: Any) -> None:
        super().__init__(*args, **kwargs)
        broker = self.fields["broker"]
        topic = self.fields["topic"]
        assert isinstance(broker, forms.ModelChoiceField)
        assert isinstance(topic, forms.ChoiceField)
        broker.queryset = Broker.objects.filter(is_active=True).select_related("environment")
        topic.choices = [("", "Choose…"), *((name, name) for name in topics)]

    @classmethod
    def to_arguments(cls, cleaned: FormData) -> FormData:
        arguments = super().to_arguments(cleaned)
        if BROKERS[arguments["broker"].kind].has_free_kinds:
            arguments["topic_kind"] = arguments["topic_kind"] or arguments["place_kind"]
        else:
            arguments |= {name: arguments[name].lower() for name in ("topic_kind", "place_kind")}
        return arguments
