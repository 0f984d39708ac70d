"""Amazon SQS: reading a message always counts as receiving it, so messages are taken from the queue or not read."""

import hashlib
import re
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager
from dataclasses import replace
from datetime import UTC, datetime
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
    BrokerError,
    Depth,
    Found,
    Headers,
    Looked,
    Mode,
    NoSuchPlace,
    NotPossible,
    Outcome,
    Outgoing,
    Place,
    Sent,
    Taken,
    Unreachable,
    Value,
    first,
    text_of,
    unwritable,
)

CUSTODY_S = 120
"""How many seconds the messages stay invisible to other consumers. If committing took longer, another consumer could
receive them too.
"""
SYSTEM, TYPE = SQS_PREFIXES
PLAIN = frozenset({"", "String", "Binary"})
AT_ONCE = 10
KNOWN_BY = ("ce_id", "ce-id", "cloudevents:id", "cloudevents_id", MESSAGE_ID)
"""Headers that may contain the id by which consumers recognize a message: SQS assigns a new id at each send."""
NAME = re.compile(r"(?!aws\.|amazon\.)[a-z0-9_.-]{1,256}", re.IGNORECASE | re.ASCII)
"""Valid header names."""
UNFIT = re.compile("[^\t\n\r -\ud7ff\ue000-\ufffd\U00010000-\U0010ffff]")
"""Characters that a body can't contain, because XML can't represent them."""
TIMEOUT_S = 10
LOOKED_FOR_S = 1
"""How many seconds SQS searches all of its servers. With 0 it only asks some of them, and may miss messages."""
GROUP = re.compile(r"[!-~]{1,128}", re.ASCII)
UNFIT_CODES = frozenset({"InvalidMessageContents", "InvalidParameterValue"})
NO_QUEUE = frozenset({"AWS.SimpleQueueService.NonExistentQueue", "QueueDoesNotExist"})


class SQS(Broker):
    """An SQS queue by its name. The URL is the endpoint, with key and secret as user and password, and ?region=."""

    modes = frozenset({Mode.COUNTS, Mode.CONSUME})

    def __init__(self, place: Place) -> None:
        parts = urlsplit(place.url)
        if not (parts.username and parts.password):
            # Without a key, the client would look for other credentials on this machine, and request some from its
            # cloud.
            raise Unreachable(
                "SQS needs an access key and its secret. Store them as key:secret where the credentials setting points."
            )
        asked = parse_qs(parts.query)
        care = Config(
            # The client would repeat a request whose answer was lost, which could send the message twice.
            retries={"total_max_attempts": 1},
            connect_timeout=TIMEOUT_S,
            read_timeout=TIMEOUT_S,
            # Ignore the proxy settings of this machine, and don't query its cloud's metadata.
            proxies={},
            defaults_mode="legacy",
        )
        self.client: Any = boto3.client(
            "sqs",
            endpoint_url=urlunsplit((parts.scheme, parts.netloc.rpartition("@")[2], parts.path, "", "")),
            region_name=asked.get("region", ["us-east-1"])[0],
            aws_access_key_id=unquote(parts.username),
            aws_secret_access_key=unquote(parts.password),
            config=care,
        )
        self.name = place.name
        self.queue: str = self._ask("get_queue_url", QueueName=place.name)["QueueUrl"]

    def depth(self, *, reads: bool = False) -> Depth:
        wanted = "ApproximateNumberOfMessages"
        answer = self._ask("get_queue_attributes", QueueUrl=self.queue, AttributeNames=[wanted])
        return Depth(int(answer["Attributes"][wanted]))

    def look(self, cursor: str, limit: int) -> Looked:
        raise NotPossible("SQS counts every read as a receive. Messages are consumed, or not read.")

    def take(self, limit: int, *, once_alone: Callable[[], None] | None = None) -> AbstractContextManager[Taken]:
        return self._take(limit)

    @contextmanager
    def _take(self, limit: int) -> Iterator[Taken]:
        custody = _Custody(self)
        try:
            self._fill(custody, limit)
            yield custody
        finally:
            custody.give_back()

    def send(self, message: Outgoing) -> Outcome:
        try:
            body = message.body.decode()
        except UnicodeDecodeError:
            return Outcome(Sent.UNFIT, "SQS carries text, and this body is not UTF-8.")
        details = _details(message, self.queue)
        if why := unwritable(message) or _unfit(body, details["MessageAttributes"]):
            return Outcome(Sent.UNFIT, why)
        try:
            self.client.send_message(QueueUrl=self.queue, MessageBody=body, **details)
        except ClientError as refused:
            return Outcome(_known(refused), refused.response["Error"].get("Message", str(refused)))
        except ParamValidationError as refused:
            return Outcome(Sent.UNFIT, str(refused))
        except BotoCoreError as lost:
            return Outcome(Sent.UNKNOWN, str(lost))
        return Outcome(Sent.CONFIRMED)

    def close(self) -> None:
        self.client.close()

    def _ask(self, name: str, **words: Any) -> Any:
        try:
            return getattr(self.client, name)(**words)
        except ClientError as refused:
            error = refused.response["Error"]
            kind = NoSuchPlace if error.get("Code") in NO_QUEUE else BrokerError
            raise kind(f"SQS, {self.name}: {error.get('Message', error.get('Code'))}") from None
        except BotoCoreError as problem:
            raise Unreachable(f"SQS is not responding: {problem}") from None

    def _fill(self, custody: "_Custody", limit: int) -> None:
        while len(custody.handles) < limit and sum(len(each.body) for each in custody.messages) < MAX_BYTES:
            answer = self._ask(
                "receive_message",
                QueueUrl=self.queue,
                MaxNumberOfMessages=min(AT_ONCE, limit - len(custody.handles)),
                VisibilityTimeout=CUSTODY_S,
                WaitTimeSeconds=LOOKED_FOR_S,
                MessageAttributeNames=["All"],
                MessageSystemAttributeNames=["All"],
            )
            if not answer.get("Messages"):
                break
            custody.handles += [each["ReceiptHandle"] for each in answer["Messages"]]
            is_ordered = self.queue.endswith(".fifo")
            custody.messages += [replace(_found(each), is_ordered=is_ordered) for each in answer["Messages"]]


class _Custody:
    """Messages that are invisible to other consumers until they are deleted or returned, or CUSTODY_S has passed."""

    def __init__(self, queue: SQS) -> None:
        self.queue = queue
        self.handles: list[str] = []
        self.messages: list[Found] = []
        self.is_all = False

    def settle(self) -> bool:
        self._each("delete_message_batch")
        self.handles = []
        return True

    def give_back(self) -> None:
        if self.handles:
            self._each("change_message_visibility_batch", VisibilityTimeout=0)

    def _each(self, name: str, **more: Any) -> None:
        for start in range(0, len(self.handles), AT_ONCE):
            some = self.handles[start : start + AT_ONCE]
            entries = [{"Id": str(number), "ReceiptHandle": handle, **more} for number, handle in enumerate(some)]
            failed = self.queue._ask(name, QueueUrl=self.queue.queue, Entries=entries).get("Failed")
            if failed:
                raise BrokerError(f"SQS did not take back {len(failed)} of {len(some)}: {failed[0].get('Message', '')}")


def _found(message: dict[str, Any]) -> Found:
    system = message.get("Attributes", {})
    headers: Headers = tuple((name, _value(each)) for name, each in message.get("MessageAttributes", {}).items())
    kept = tuple((SYSTEM + name, value) for name, value in sorted(system.items()))
    types = {name: each.get("DataType", "") for name, each in message.get("MessageAttributes", {}).items()}
    kept += tuple((TYPE + name, each) for name, each in types.items() if each not in PLAIN)
    sent_at = int(system.get("SentTimestamp", 0))
    group = system.get("MessageGroupId")
    receives = system.get("ApproximateReceiveCount")
    return Found(
        position=message["MessageId"],
        body=message["Body"].encode(),
        headers=(*headers, *kept),
        key=group.encode() if group else None,
        message_id=message["MessageId"],
        placed_at=datetime.fromtimestamp(sent_at / 1000, UTC) if sent_at else None,
        delivered=int(receives) - 1 if receives else None,
    )


def _value(attribute: dict[str, Any]) -> Value:
    value: Value = attribute.get("BinaryValue", attribute.get("StringValue"))
    return value


def _details(message: Outgoing, queue: str) -> dict[str, Any]:
    types = {name.removeprefix(TYPE): text_of(each) for name, each in message.headers if name.startswith(TYPE)}
    values = {name: value for name, value in message.headers if not name.startswith(SQS_PREFIXES)}
    candidates = {name: _attribute(value, types.get(name, "")) for name, value in values.items()}
    attributes = {name: attribute for name, attribute in candidates.items() if attribute}
    details: dict[str, Any] = {"MessageAttributes": _fit_registry_attributes(attributes, message)}
    if trace := first(message.headers, SQS_TRACE):
        details["MessageSystemAttributes"] = {SQS_TRACE.removeprefix(SYSTEM): _attribute(trace, "")}
    if queue.endswith(".fifo"):
        details["MessageGroupId"] = (message.key or b"-").decode(errors="replace")
        # For five minutes SQS drops messages with a known deduplication id, and still confirms them. So each dead
        # letter gets its own id.
        once = "/".join(filter(None, (message.once, message.message_id)))
        details |= {"MessageDeduplicationId": hashlib.sha256(once.encode()).hexdigest()} if once else {}
    elif message.key and GROUP.fullmatch(group := message.key.decode(errors="replace")):
        # In a standard queue the group doesn't affect the order. It identifies the tenant, so that one tenant's
        # messages don't delay others.
        details["MessageGroupId"] = group
    return details


def _fit_registry_attributes(attributes: dict[str, Any], message: Outgoing) -> dict[str, Any]:
    """Return the message's own attributes, and as many of the registry's as SQS has room for, the most useful first."""
    own = {name: attribute for name, attribute in attributes.items() if not name.startswith(REGISTRY_PREFIX)}
    extras = {ATTEMPT: attributes[ATTEMPT]} if ATTEMPT in attributes else {}
    if message.message_id and not first(message.headers, *KNOWN_BY):
        extras[MESSAGE_ID] = _attribute(message.message_id, "")
    extras |= {name: attribute for name, attribute in attributes.items() if name not in own}
    room = max(0, SQS_MAX_ATTRIBUTES - len(own))
    return own | dict(list(extras.items())[:room])


def _unfit(body: str, attributes: dict[str, Any]) -> str:
    """Describe the content that SQS can't carry, or return "". SQS itself reports messages that are too large."""
    if not body:
        return "SQS does not accept an empty body."
    if found := UNFIT.search(body):
        return f"SQS carries no body with the character U+{ord(found[0]):04X}."
    if (name := next((each for each in attributes if not NAME.fullmatch(each)), None)) is not None:
        return f"SQS cannot carry a header called {name!r}."
    if len(attributes) > SQS_MAX_ATTRIBUTES:
        return f"SQS carries {SQS_MAX_ATTRIBUTES} headers, but it has {len(attributes)}."
    return ""


def _known(answer: ClientError) -> Sent:
    """Return what an error says about the message. An error of SQS itself leaves it unknown whether the message
    arrived.
    """
    if int(answer.response.get("ResponseMetadata", {}).get("HTTPStatusCode", 0)) >= 500:
        return Sent.UNKNOWN
    return Sent.UNFIT if answer.response["Error"].get("Code") in UNFIT_CODES else Sent.REFUSED


def _attribute(value: Value, told: str) -> dict[str, Any] | None:
    """Return the value as an SQS attribute, with the type `told` if the value allows it."""
    is_bytes = isinstance(value, bytes)
    usual = "Binary" if is_bytes else "String"
    kind = told if told and told.startswith("Binary") == is_bytes else usual
    content = value if is_bytes else text_of(value)
    return {"DataType": kind, "BinaryValue" if is_bytes else "StringValue": content} if content else None
