"""The services of the demo and their traffic, which both the made-up past and the running services follow."""

import math
from dataclasses import dataclass
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import yaml

LATENCY_SIGMA = 0.4
"""The spread of the log-normal distribution of latencies."""
BUSIEST_HOUR_UTC = 16


@dataclass(frozen=True, slots=True)
class Traffic:
    """The calls of one instance to one contract."""

    integration: str
    contract: str
    per_minute: float
    median_ms: float
    failure_share: float


@dataclass(frozen=True, slots=True)
class PlainCalls:
    """The calls of a service without an SDK to one host."""

    client: str
    host: str
    per_minute: float
    median_ms: float
    failure_share: float


@dataclass(frozen=True, slots=True)
class Deployment:
    """A system in one environment."""

    system: str
    environment: str
    instance_count: int
    traffic: tuple[Traffic, ...]
    fetches_files_of: str = ""

    @property
    def key(self) -> str:
        return f"{self.system}/{self.environment}"


@dataclass(frozen=True, slots=True)
class Incident:
    integration: str
    hours_ago: float
    minutes: int
    failure_share: float
    slowdown: float
    opens_breakers: bool = False
    alert: str = ""


def load_deployments() -> list[Deployment]:
    config = _load_config()
    deployments = []
    for service in config["services"]:
        for environment, instance_count in service["instances"].items():
            load = config["load"][environment]
            traffic = tuple(
                Traffic(**call | {"per_minute": call["per_minute"] * load}) for call in service.get("calls", ())
            )
            deployments.append(
                Deployment(service["system"], environment, instance_count, traffic, service.get("fetches_files_of", ""))
            )
    return deployments


def load_plain_calls() -> list[PlainCalls]:
    return [PlainCalls(**calls) for calls in _load_config()["plain_calls"]]


def load_incidents() -> list[Incident]:
    return [Incident(**incident) for incident in _load_config()["incidents"]]


def load_file_definition(slug: str) -> dict[str, str]:
    path = Path(__file__).with_name("integrations") / f"{slug}.yaml"
    [contract] = yaml.safe_load(path.read_text(encoding="utf-8"))["document"]["contracts"]
    return dict(contract["definition"])


def compute_rate(traffic: Traffic, at: datetime) -> float:
    """Return the calls per minute at this time. Afternoons and Fridays are busiest."""
    at = at.astimezone(UTC)
    hour = at.hour + at.minute / 60
    daily = math.cos((hour - BUSIEST_HOUR_UTC) / 24 * math.tau)
    # Both waves peak at 1. Day 4.5 of the week is Friday noon.
    weekly = math.cos((at.weekday() + hour / 24 - 4.5) / 7 * math.tau)
    return traffic.per_minute * (1 + 0.3 * daily + 0.08 * weekly)


def _load_config() -> dict[str, Any]:
    config: dict[str, Any] = yaml.safe_load(Path(__file__).with_name("services.yaml").read_text(encoding="utf-8"))
    return config
