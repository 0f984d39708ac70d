"""The values that an author can insert into a block with one click. They only fill blanks, and fit the record.

A *block* is a part or a table of the record. The *entries* of `usual.yaml` are its usual values. Each names the
*features* that the record must have (`needs`) or must lack (`unless`).
"""

import functools
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from ..record import DesignRecord, documents
from ..record.answers import find_answer
from ..record.contracts import Contract
from ..record.error_rows import FORBID_RETRY, ErrorRow
from ..record.events import Event
from ..record.policy import LIMITS_BY_ACTION
from ..rules.standard_rows import to_metric_part
from ..writing.new_items import METHODS_WITH_BODY
from ..writing.places import RecordNode
from . import read_yaml

Plain = dict[str, Any]
_TOKEN_TYPES = ("bearer_jwt", "oauth2_client_credentials", "openid_connect", "managed_identity")
_CHOICES = {
    "retries": "retries",
    "breaker": "a circuit breaker",
    "tokens": "authentication by token",
    "dead_letters": "a dead-letter queue",
}
"""The features that an author may still state, in words."""


@dataclass(frozen=True, slots=True)
class Offer:
    content: Any
    """Plain data: the fields of a part, or the rows of a table. A row with the name of another fills its blanks."""
    lacking: tuple[str, ...] = ()
    """What the record would have to state to be offered more."""


def build_offer(block: RecordNode, slug: str) -> Offer | None:
    if block.pattern not in _BUILDERS and block.pattern not in _load_entries():
        return None
    if find_answer(block.root.stored.answers, block.pointer):
        return None
    offer = _BUILDERS.get(block.pattern, _offer_for_empty_block)(block, slug)
    return offer if offer.content or offer.lacking else None


@functools.cache
def _load_entries() -> dict[str, list[Plain]]:
    return read_yaml(Path(__file__).with_suffix(".yaml"))


def _list_features(record: DesignRecord, contract: Contract) -> set[str]:
    policy, retry = contract.policy, contract.policy.retry
    features = {
        "calls": contract.traits.is_call,
        "http": contract.traits.is_http,
        "grpc": contract.protocol == "grpc",
        "credentials": contract.authentication.type not in (None, "none"),
        "tokens": contract.authentication.type in _TOKEN_TYPES,
        "retries": retry.max_retries,
        "listed_delays": retry.uses_listed_delays,
        "attempt_timeout": retry.attempt_timeout_ms,
        "breaker": policy.circuit_breaker.failure_percent or policy.circuit_breaker.consecutive_failures,
        "events": record.events or record.topics,
        "topics": record.topics,
        "dead_letters": any(topic.dead_letter for topic in record.topics),
        "file_based": record.overview.type == "file_based" or contract.protocol == "file",
    }
    for status in retry.retry_on_statuses:
        features[f"retries_{status}"] = retry.max_retries
    for limit in LIMITS_BY_ACTION.values():
        features[limit] = getattr(policy.rate_limit, limit)
    return {name for name, stated in features.items() if stated}


def _select_entries(block: RecordNode, slug: str) -> Offer:
    """Return the block's entries that fit the record.

    Outside a contract, an entry has to fit one of the record's contracts.
    """
    record = block.root.stored
    all_contracts = record.contracts or [Contract()]
    contracts = [block.contract.stored] if block.contract else all_contracts
    feature_sets = [_list_features(record, contract) for contract in contracts]
    rows = []
    lacking: set[str] = set()
    for entry in _load_entries()[block.pattern]:
        row = dict(entry)
        needs, unless = set(row.pop("needs", ())), set(row.pop("unless", ()))
        # For each contract that isn't ruled out, the features that it lacks. An empty set means that the entry fits.
        gaps = [needs - features for features in feature_sets if not unless & features]
        if set() in gaps:
            if "name" in row:
                row["name"] = row["name"].format(name=to_metric_part(slug))
            rows.append(row)
            continue
        for gap in gaps:
            if gap.isdisjoint(("calls", "http", "grpc", "topics")):
                lacking |= gap
    return Offer(rows, tuple(words for feature, words in _CHOICES.items() if feature in lacking))


def _offer_for_empty_block(block: RecordNode, slug: str) -> Offer:
    if documents.dump(block.stored):
        return Offer(None)
    if block.spec.kind == "items":
        return _select_entries(block, slug)
    return _offer_for_blanks(block, slug)


def _offer_for_blanks(block: RecordNode, slug: str) -> Offer:
    fields = {}
    for entry in _select_entries(block, slug).content:
        for name, plain in entry.items():
            if _is_blank(block[name]):
                fields[name] = plain
    return Offer(fields)


def _is_blank(place: RecordNode) -> bool:
    return place.stored in (None, ()) and not find_answer(place.root.stored.answers, place.pointer)


def _offer_retries(block: RecordNode, slug: str) -> Offer:
    """Retries can't be submitted without their details, so these stay on offer once their number is typed."""
    assert block.contract
    if block.stored.max_retries == 0:
        return Offer(None)
    fields = _offer_for_blanks(block, slug).content
    statuses = []
    for status in fields.pop("retry_on_statuses", ()):
        row = block.contract.stored.find_error_row(status)
        if row is None or row.action not in FORBID_RETRY:
            statuses.append(status)
    if statuses:
        fields["retry_on_statuses"] = statuses
    return Offer(fields)


def _offer_errors(block: RecordNode, slug: str) -> Offer:
    """An imported table has the provider's errors, but not what the consumer does after them."""
    if not block.stored:
        return _select_entries(block, slug)
    open_rows = [row for row in block.stored if row.status and not row.action]
    if not open_rows:
        return Offer(None)
    assert block.contract
    usual_errors = _select_entries(block, slug)
    rows = []
    for row in open_rows:
        key = row.model_dump(include={"status", "code"}, exclude_none=True)
        rows.append(key | {"action": _choose_action(row, block.contract.stored, usual_errors.content)})
    return Offer(rows)


def _choose_action(row: ErrorRow, contract: Contract, usual_rows: list[Plain]) -> str:
    for usual_row in usual_rows:
        if row.status in (usual_row["status"], *usual_row["status"].split("/")):
            return str(usual_row["action"])
    retry = contract.policy.retry
    if retry.max_retries and any(map(row.covers, retry.retry_on_statuses)):
        return "retry_with_backoff"
    if str(row.status).startswith("4") and row.status not in ("401", "429"):
        return "fix_request"
    return "alert_and_stop"


def _offer_for_operation(block: RecordNode, slug: str) -> Offer:
    """The credential's header belongs to the authentication."""
    assert block.contract
    operation, key_header = block.stored, block.contract.stored.idempotency_header
    if operation.responses or not operation.method:
        return Offer(None)
    fields: Plain = {"responses": [{"status": {"POST": 201, "DELETE": 204}.get(operation.method, 200)}]}
    if operation.headers:
        return Offer(fields)
    headers = [{"name": "Accept", "value": "application/json"}, {"name": "X-Request-ID", "value": "A UUID"}]
    if operation.method in METHODS_WITH_BODY:
        headers.insert(0, {"name": "Content-Type", "value": operation.request_media_type or "application/json"})
        if key_header:
            headers.append({"name": key_header, "value": "The same for all attempts of a call"})
    return Offer({"headers": headers} | fields)


def _offer_for_event(block: RecordNode, slug: str) -> Offer:
    """Events mostly arrive as the one above them does, or else on a topic of their own name."""
    event, record = block.stored, block.root.stored
    above = record.events[block.index - 1] if block.index else Event()
    fields = {}
    if event.envelope == "cloudevents" and event.published_by == above.published_by:
        fields["source"] = above.source
    if above.webhook and not event.topic and not event.webhook:
        for name in ("webhook", "webhook_signature", "sender_addresses", "redelivery_period", "delivery"):
            fields[name] = getattr(above, name)
    elif not event.webhook and record.overview.type == "asynchronous":
        fields["topic"] = event.name
    return Offer({name: plain for name, plain in fields.items() if plain and _is_blank(block[name])})


def _offer_ordering(block: RecordNode, slug: str) -> Offer:
    topics = block.root.stored.topics
    settled_names = {row.topic for row in block.stored} | {topic.dead_letter for topic in topics} | {None}
    return Offer(
        [{"topic": topic.name, "guarantee": "best_effort"} for topic in topics if topic.name not in settled_names]
    )


_BUILDERS: dict[str, Callable[[RecordNode, str], Offer]] = {
    "contracts.*.errors": _offer_errors,
    "contracts.*.operations.*": _offer_for_operation,
    "contracts.*.policy.retry": _offer_retries,
    "contracts.*.policy.rate_limit": _offer_for_blanks,
    "events.*": _offer_for_event,
    "ordering": _offer_ordering,
}
"""By pattern. Other blocks get their entries while they are empty."""
