"""Clients and consumers that obey the live settings of an integration registry.

registry = Registry("https://registry.example.com", token, cache_dir="/var/lib/orders/settings")
payments = registry.integration("orders-to-payments").http("payments-api")
payments.post("payments", json={...})
"""

from .version import VERSION as __version__
lazy from .calls import Verdict
lazy from .claims import schema
lazy from .consumers.answers import Answer
lazy from .consumers.consumer import Consumer
lazy from .consumers.messages import Message, TryLater, Unprocessable
lazy from .consumers.subscriptions import Subscription
lazy from .credentials import BearerToken, Credentials
lazy from .errors import CircuitOpen, LimitReached, NoSettings, OutOfTime, PolicyError
lazy from .offline import OfflineRegistry
lazy from .registry import Integration, Registry
lazy from .settings import Settings, Unusable
lazy from .trace import tracing
lazy from .transport import VERDICT
lazy from .unknown_outcomes import is_outcome_unknown

__all__ = [
    "VERDICT",
    "Answer",
    "BearerToken",
    "CircuitOpen",
    "Consumer",
    "Credentials",
    "Integration",
    "LimitReached",
    "Message",
    "NoSettings",
    "OfflineRegistry",
    "OutOfTime",
    "PolicyError",
    "Registry",
    "Settings",
    "Subscription",
    "TryLater",
    "Unprocessable",
    "Unusable",
    "Verdict",
    "__version__",
    "is_outcome_unknown",
    "schema",
    "tracing",
]
