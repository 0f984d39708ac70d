"""Generates the dead letters of the demo. Apart from the times of their failures, they are always the same."""

import json
import random
import uuid
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from typing import Any

import yaml

from registry.demo.files import HERE

Fields = dict[str, bytes | str]


@dataclass(frozen=True, slots=True)
class DemoLetter:
    """An entry of the Redis stream."""

    died_at: datetime
    fields: Fields


def load_config() -> dict[str, Any]:
    """Return the file's content: where the messages are stored, which values are hidden, and the causes of the
    failures.
    """
    config: dict[str, Any] = yaml.safe_load((HERE / "letters.yaml").read_text())
    return config


def generate_letters(now: datetime) -> list[DemoLetter]:
    """Return all dead letters, oldest first."""
    config, rng = load_config(), random.Random(20_261_104)  # noqa: S311 - made-up orders, the same each time
    letters = [letter for cause in config["causes"] for letter in _generate_for_cause(cause, config, rng, now)]
    return sorted(letters, key=lambda letter: letter.died_at)


def build_order(cause: Mapping[str, Any], config: Mapping[str, Any], rng: random.Random, at: datetime) -> Fields:
    """Return the event of a delivered order, without a failure."""
    return _build_fields(_build_event(cause, config, rng, at), cause, rng)


def _generate_for_cause(
    cause: Mapping[str, Any], config: Mapping[str, Any], rng: random.Random, now: datetime
) -> Iterator[DemoLetter]:
    start_hours_ago, end_hours_ago = cause["hours_ago"]
    for _ in range(cause["letters"]):
        failed_at = now - timedelta(hours=rng.uniform(end_hours_ago, start_hours_ago))
        event = _build_event(cause, config, rng, failed_at)
        placeholders = {
            "tenant": config["tenants"][cause["tenant"]],
            "order": event["subject"],
            "n": rng.randint(128, 255),
        }
        message = cause["message"].format(**placeholders, total=event["data"]["totalCents"])
        yield DemoLetter(failed_at, _build_fields(event, cause, rng) | _build_failure_headers(config, cause, message))


def _build_event(
    cause: Mapping[str, Any], config: Mapping[str, Any], rng: random.Random, failed_at: datetime
) -> dict[str, Any]:
    order, cents = _generate_id(rng), rng.randint(900, 21_000)
    customer = rng.choice(["Anke", "Bram", "Chloé", "Daan", "Eline", "Finn", "Gwen", "Hugo", "Ilse", "Jules"])
    data: dict[str, Any] = {
        "entityId": order,
        "tenantId": config["tenants"][cause["tenant"]],
        "actorId": _generate_id(rng),
        "customerId": _generate_id(rng),
        "customerEmail": f"{customer.lower()}.{rng.randint(10, 99)}@mail.example",
        "totalCents": cents,
        "previousState": "on_the_way",
        "newState": "delivered",
    }
    if "total" in cause:
        data["totalCents"] = cause["total"].format(euros=cents // 100, cents=cents % 100)
    if "note" in cause:
        data["note"] = cause["note"]
    sent_at = failed_at - timedelta(seconds=rng.randint(20, 90))
    return {
        "specversion": "1.0",
        "type": config["type"],
        "source": config["source"],
        "id": _generate_id(rng),
        "time": sent_at.astimezone(UTC).isoformat(timespec="milliseconds").replace("+00:00", "Z"),
        "datacontenttype": "application/json",
        "subject": order,
        "data": data,
    }


def _build_fields(event: Mapping[str, Any], cause: Mapping[str, Any], rng: random.Random) -> Fields:
    text = json.dumps(event, ensure_ascii=False)
    body = text.replace("on_the_way", "onderweg – café").encode("cp1252") if "body" in cause else text.encode()
    return {
        "body": body,
        "message_id": event["id"],
        "content-type": "application/cloudevents+json",
        "traceparent": f"00-{rng.randbytes(16).hex()}-{rng.randbytes(8).hex()}-01",
    }


def _build_failure_headers(config: Mapping[str, Any], cause: Mapping[str, Any], message: str) -> Fields:
    """Return the headers that the SDK gives a dead letter. A live failure with the same frame joins its cause."""
    error = cause["error"]
    frame = f'  File "/srv/loyalty/loyalty.py", line 58, in {cause["raised_in"]}'
    return {
        "x-registry-error-message": message,
        "x-registry-error-class": error,
        "x-registry-error-stack": f"Traceback (most recent call last):\n{frame}\n{error}: {message}\n",
        "x-registry-topic": config["topic"],
        "x-registry-group": config["group"],
        "x-registry-tries": "3",
    }


def _generate_id(rng: random.Random) -> str:
    return str(uuid.UUID(bytes=rng.randbytes(16), version=4))
