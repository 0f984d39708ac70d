"""Amazon SQS: reading a message always counts as receiving it, so messages are taken from the queue or not read."""

import hashlib
import re
from collections.abc import Callable, Iterator, Sequence
from contextlib import AbstractContextManager, contextmanager
from dataclasses import replace
from datetime import UTC, datetime
from functools import cache, cached_property
from typing import Any
from urllib.parse import parse_qs, unquote, urlsplit, urlunsplit

import boto3
from botocore.config import Config
from botocore.exceptions import BotoCoreError, ClientError, ParamValidationError

from .base import (
    ATTEMPT,
    MAX_BYTES,
    MESSAGE_ID,
    REGISTRY_PREFIX,
    SQS_MAX_ATTRIBUTES,
    SQS_PREFIXES,
    SQS_TRACE,
    Broker,
    BrokerBusy,
    BrokerError,
    BrokerMessage,
    Depth,
    Headers,
    ListedQueue,
    MessageBatch,
    Mode,
    NoSuchQueue,
    OutgoingMessage,
    PeekResult,
    QueueAddress,
    SendOutcome,
    SendStatus,
    Unreachable,
    UnsupportedOperation,
    Value,
    check_encodable,
    get_header,
    needs_id_header,
    to_text,
)
from .hazards import NO_HAZARD, Hazard
from .receipts import Receipt, RouteTrace, SentMessage
from .sqs_description import ID_HEADERS, find_region
from .sqs_receipts import build_receipt, compute_delay, parse_redrive_policy

LEASE_S = 120
"""How many seconds the messages stay invisible to other consumers. If committing took longer, another consumer could
receive them too.
"""
SYSTEM, TYPE = SQS_PREFIXES
DEFAULT_TYPES = frozenset({"", "String", "Binary"})
MAX_BATCH = 10
NAME = re.compile(r"(?!aws\.|amazon\.)[a-z0-9_.-]{1,256}", re.IGNORECASE | re.ASCII)
"""Valid header names."""
UNSENDABLE_CHARACTERS = re.compile("[^\t\n\r -\ud7ff\ue000-\ufffd\U00010000-\U0010ffff]")
"""Characters that a body can't contain, because XML can't represent them."""
TIMEOUT_S = 10
POLL_WAIT_S = 1
"""How many seconds SQS searches all of its servers. With 0 it only asks some of them, and may miss messages."""
GROUP = re.compile(r"[!-~]{1,128}", re.ASCII)
UNSENDABLE_CODES = frozenset({"InvalidMessageContents", "InvalidParameterValue"})
NO_QUEUE = frozenset({"AWS.SimpleQueueService.NonExistentQueue", "QueueDoesNotExist"})


class SQS(Broker):
    """An SQS queue by its name. The URL is the endpoint, with key and secret as user and password, and ?region=."""

    modes = frozenset({Mode.COUNTS, Mode.CONSUME})

    def __init__(self, place: QueueAddress) -> None:
        parts = urlsplit(place.url)
        if not (parts.username and parts.password):
            # Without a key, the client would look for this machine's credentials, although nobody asked for that.
            raise Unreachable(
                "SQS needs an access key and its secret. Enter them, or set the credentials to aws:default."
            )
        query = parse_qs(parts.query)
        config = Config(
            # The client would repeat a request whose answer was lost, which could send the message twice.
            retries={"total_max_attempts": 1},
            connect_timeout=TIMEOUT_S,
            read_timeout=TIMEOUT_S,
            # Ignore the proxy settings of this machine, and don't query its cloud's metadata.
            proxies={},
            defaults_mode="legacy",
            client_cert=(place.tls.certificate_file, place.tls.key_file) if place.tls.certificate_file else None,
        )
        self.client: Any = boto3.client(
            "sqs",
            endpoint_url=urlunsplit((parts.scheme, parts.netloc.rpartition("@")[2], parts.path, "", "")),
            region_name=find_region(place.url),
            aws_access_key_id=unquote(parts.username),
            aws_secret_access_key=unquote(parts.password),
            aws_session_token=place.token or None,
            verify=place.tls.authority_file,
            config=config,
        )
        self.name = place.name
        self.owner = {"QueueOwnerAWSAccountId": query["account"][0]} if "account" in query else {}
        self.queue = self._fetch_url(place.name) if place.name else ""
        self.fetch_redrive_policy = cache(self._fetch_redrive_policy)

    def measure_depth(self, *, reads: bool = False) -> Depth:
        attribute = "ApproximateNumberOfMessages"
        response = self._call("get_queue_attributes", QueueUrl=self.queue, AttributeNames=[attribute])
        return Depth(int(response["Attributes"][attribute]))

    def fetch_receipts(self, group: str, messages: Sequence[SentMessage]) -> list[Receipt]:
        attributes = self._fetch_attributes(self.queue)
        return [build_receipt(self.name, attributes, message) for message in messages]

    def assess_removal(self, message: OutgoingMessage) -> Hazard:
        """A queue holds any number of messages."""
        return NO_HAZARD

    def assess_replacement(self) -> Hazard:
        return NO_HAZARD

    def trace_route(self, message: OutgoingMessage) -> RouteTrace:
        return self._route

    @cached_property
    def _route(self) -> RouteTrace:
        try:
            attributes = self._fetch_attributes(self.queue)
        except BrokerError:
            return RouteTrace()
        trace = RouteTrace(count_delay_s=int(compute_delay(attributes).total_seconds()))
        if arn := parse_redrive_policy(attributes).get("deadLetterTargetArn"):
            return replace(trace, failure_places=frozenset({arn.rpartition(":")[2]}))
        return trace

    def list_failure_origins(self) -> list[str]:
        response = self._call("list_dead_letter_source_queues", QueueUrl=self.queue)
        return sorted(url.rpartition("/")[2] for url in response.get("queueUrls", []))

    def _fetch_url(self, name: str) -> str:
        return str(self._call("get_queue_url", QueueName=name, **self.owner)["QueueUrl"])

    def _fetch_attributes(self, url: str) -> dict[str, str]:
        return dict(self._call("get_queue_attributes", QueueUrl=url, AttributeNames=["All"]).get("Attributes", {}))

    def _fetch_redrive_policy(self, name: str) -> dict[str, Any]:
        """Return {} if the queue has none, or if it can't be read."""
        try:
            return parse_redrive_policy(self._fetch_attributes(self._fetch_url(name)))
        except BrokerError:
            return {}

    def _add_tries(self, message: BrokerMessage) -> BrokerMessage:
        """The receive count also rises in the dead-letter queue, so only the policy knows the consumer's tries."""
        arn = get_header(message.headers, f"{SYSTEM}DeadLetterQueueSourceArn", "DeadLetterQueueSourceArn")
        if arn and (tries := self.fetch_redrive_policy(arn.rpartition(":")[2]).get("maxReceiveCount")):
            return replace(message, headers=(*message.headers, (f"{SYSTEM}maxReceiveCount", str(tries))))
        return message

    def list_places(self) -> list[ListedQueue]:
        urls: list[str] = []
        paging: dict[str, str] = {}
        while True:
            response = self._call("list_queues", MaxResults=1_000, **paging)
            urls += response.get("QueueUrls", [])
            if not response.get("NextToken"):
                return [ListedQueue(url.rpartition("/")[2]) for url in urls]
            paging = {"NextToken": response["NextToken"]}

    def peek(self, cursor: str, limit: int) -> PeekResult:
        raise UnsupportedOperation("SQS counts every read as a receive. A queue can only be read by consuming.")

    def find_look_hazard(self) -> str:
        response = self._call("get_queue_attributes", QueueUrl=self.queue, AttributeNames=["RedrivePolicy"])
        if response.get("Attributes", {}).get("RedrivePolicy"):
            return "This queue has a redrive policy, so SQS moves a message to another queue after too many receives."
        return ""

    def take(
        self, limit: int, *, on_exclusive: Callable[[], None] | None = None
    ) -> AbstractContextManager[MessageBatch]:
        return self._take(limit)

    @contextmanager
    def _take(self, limit: int) -> Iterator[MessageBatch]:
        lease = _Lease(self)
        try:
            self._fill(lease, limit)
            yield lease
        finally:
            lease.give_back()

    def send(self, message: OutgoingMessage) -> SendOutcome:
        try:
            body = message.body.decode()
        except UnicodeDecodeError:
            return SendOutcome(SendStatus.UNSENDABLE, "SQS carries text, and this body is not UTF-8.")
        details = _build_send_params(message, self.queue)
        if reason := check_encodable(message) or _check_sendable(body, details["MessageAttributes"]):
            return SendOutcome(SendStatus.UNSENDABLE, reason)
        try:
            self.client.send_message(QueueUrl=self.queue, MessageBody=body, **details)
        except ClientError as error:
            if "Throttl" in (code := error.response["Error"].get("Code", "")):
                raise BrokerBusy(f"SQS throttles the registry's requests ({code}).") from None
            return SendOutcome(_classify_error(error), error.response["Error"].get("Message", str(error)))
        except ParamValidationError as error:
            return SendOutcome(SendStatus.UNSENDABLE, str(error))
        except BotoCoreError as connection_error:
            return SendOutcome(SendStatus.UNKNOWN, str(connection_error))
        return SendOutcome(SendStatus.CONFIRMED)

    def close(self) -> None:
        self.client.close()

    def _call(self, name: str, **params: Any) -> Any:
        try:
            return getattr(self.client, name)(**params)
        except ClientError as client_error:
            error = client_error.response["Error"]
            error_class = NoSuchQueue if error.get("Code") in NO_QUEUE else BrokerError
            raise error_class(f"SQS, {self.name}: {error.get('Message', error.get('Code'))}") from None
        except BotoCoreError as connection_error:
            raise Unreachable(f"SQS is not responding: {connection_error}") from None

    def _fill(self, lease: _Lease, limit: int) -> None:
        while len(lease.handles) < limit and sum(len(message.body) for message in lease.messages) < MAX_BYTES:
            response = self._call(
                "receive_message",
                QueueUrl=self.queue,
                MaxNumberOfMessages=min(MAX_BATCH, limit - len(lease.handles)),
                VisibilityTimeout=LEASE_S,
                WaitTimeSeconds=POLL_WAIT_S,
                MessageAttributeNames=["All"],
                MessageSystemAttributeNames=["All"],
            )
            if not response.get("Messages"):
                break
            lease.handles += [message["ReceiptHandle"] for message in response["Messages"]]
            is_ordered = self.queue.endswith(".fifo")
            lease.messages += [
                replace(self._add_tries(_convert_message(message)), is_ordered=is_ordered)
                for message in response["Messages"]
            ]


class _Lease:
    """Messages that are invisible to other consumers until they are deleted or returned, or LEASE_S has passed."""

    def __init__(self, queue: SQS) -> None:
        self.queue = queue
        self.handles: list[str] = []
        self.messages: list[BrokerMessage] = []
        self.is_all = False

    def acknowledge(self) -> bool:
        self._call_in_batches("delete_message_batch")
        self.handles = []
        return True

    def give_back(self) -> None:
        if self.handles:
            self._call_in_batches("change_message_visibility_batch", VisibilityTimeout=0)

    def _call_in_batches(self, name: str, **params: Any) -> None:
        for start in range(0, len(self.handles), MAX_BATCH):
            batch = self.handles[start : start + MAX_BATCH]
            entries = [{"Id": str(number), "ReceiptHandle": handle, **params} for number, handle in enumerate(batch)]
            failures = self.queue._call(name, QueueUrl=self.queue.queue, Entries=entries).get("Failed")
            if failures:
                raise BrokerError(
                    f"SQS did not take back {len(failures)} of {len(batch)}: {failures[0].get('Message', '')}"
                )


def _convert_message(message: dict[str, Any]) -> BrokerMessage:
    system = message.get("Attributes", {})
    headers: Headers = tuple(
        (name, _read_attribute(attribute)) for name, attribute in message.get("MessageAttributes", {}).items()
    )
    extra_headers = tuple((SYSTEM + name, value) for name, value in sorted(system.items()))
    types = {name: attribute.get("DataType", "") for name, attribute in message.get("MessageAttributes", {}).items()}
    extra_headers += tuple(
        (TYPE + name, data_type) for name, data_type in types.items() if data_type not in DEFAULT_TYPES
    )
    sent_at = int(system.get("SentTimestamp", 0))
    group = system.get("MessageGroupId")
    receives = system.get("ApproximateReceiveCount")
    return BrokerMessage(
        position=message["MessageId"],
        body=message["Body"].encode(),
        headers=(*headers, *extra_headers),
        key=group.encode() if group else None,
        message_id=message["MessageId"],
        placed_at=datetime.fromtimestamp(sent_at / 1000, UTC) if sent_at else None,
        delivered=int(receives) - 1 if receives else None,
    )


def _read_attribute(attribute: dict[str, Any]) -> Value:
    value: Value = attribute.get("BinaryValue", attribute.get("StringValue"))
    return value


def _build_send_params(message: OutgoingMessage, queue: str) -> dict[str, Any]:
    types = {
        name.removeprefix(TYPE): to_text(data_type) for name, data_type in message.headers if name.startswith(TYPE)
    }
    values = {name: value for name, value in message.headers if not name.startswith(SQS_PREFIXES)}
    candidates = {name: _build_attribute(value, types.get(name, "")) for name, value in values.items()}
    attributes = {name: attribute for name, attribute in candidates.items() if attribute}
    details: dict[str, Any] = {"MessageAttributes": _fit_registry_attributes(attributes, message)}
    if trace := get_header(message.headers, SQS_TRACE):
        details["MessageSystemAttributes"] = {SQS_TRACE.removeprefix(SYSTEM): _build_attribute(trace, "")}
    if queue.endswith(".fifo"):
        details["MessageGroupId"] = (message.key or b"-").decode(errors="replace")
        # For five minutes SQS drops messages with a known deduplication ID, and still confirms them. So each dead
        # letter gets its own ID.
        deduplication_id = "/".join(filter(None, (message.deduplication_id, message.message_id)))
        details |= (
            {"MessageDeduplicationId": hashlib.sha256(deduplication_id.encode()).hexdigest()}
            if deduplication_id
            else {}
        )
    elif message.key and GROUP.fullmatch(group := message.key.decode(errors="replace")):
        # In a standard queue the group doesn't affect the order. It identifies the tenant, so that one tenant's
        # messages don't delay others.
        details["MessageGroupId"] = group
    return details


def _fit_registry_attributes(attributes: dict[str, Any], message: OutgoingMessage) -> dict[str, Any]:
    """Return the message's own attributes, and as many of the registry's as SQS has room for, the most useful first."""
    own_attributes = {name: attribute for name, attribute in attributes.items() if not name.startswith(REGISTRY_PREFIX)}
    extras = {ATTEMPT: attributes[ATTEMPT]} if ATTEMPT in attributes else {}
    if needs_id_header(message, *ID_HEADERS):
        extras[MESSAGE_ID] = _build_attribute(message.message_id, "")
    extras |= {name: attribute for name, attribute in attributes.items() if name not in own_attributes}
    room = max(0, SQS_MAX_ATTRIBUTES - len(own_attributes))
    return own_attributes | dict(list(extras.items())[:room])


def _check_sendable(body: str, attributes: dict[str, Any]) -> str:
    """Describe the content that SQS can't carry, or return "". SQS itself reports messages that are too large."""
    if not body:
        return "SQS does not accept an empty body."
    if match := UNSENDABLE_CHARACTERS.search(body):
        return f"SQS does not accept a body with the character U+{ord(match[0]):04X}."
    if (name := next((header for header in attributes if not NAME.fullmatch(header)), None)) is not None:
        return f"SQS cannot carry a header called {name!r}."
    if len(attributes) > SQS_MAX_ATTRIBUTES:
        return f"SQS allows {SQS_MAX_ATTRIBUTES} headers, but the message has {len(attributes)}."
    return ""


def _classify_error(error: ClientError) -> SendStatus:
    """Return what an error says about the message. An error of SQS itself leaves it unknown whether the message
    arrived.
    """
    if int(error.response.get("ResponseMetadata", {}).get("HTTPStatusCode", 0)) >= 500:
        return SendStatus.UNKNOWN
    return SendStatus.UNSENDABLE if error.response["Error"].get("Code") in UNSENDABLE_CODES else SendStatus.REFUSED


def _build_attribute(value: Value, data_type: str) -> dict[str, Any] | None:
    """Return the value as an SQS attribute, with the type `data_type` if the value allows it."""
    is_bytes = isinstance(value, bytes)
    default_type = "Binary" if is_bytes else "String"
    kind = data_type if data_type and data_type.startswith("Binary") == is_bytes else default_type
    content = value if is_bytes else to_text(value)
    value_field = "BinaryValue" if is_bytes else "StringValue"
    return {"DataType": kind, value_field: content} if content else None
