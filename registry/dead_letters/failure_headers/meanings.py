"""Explains the keywords that brokers use for the reason of a failure."""

MEANINGS = {
    "rejected": "A consumer rejected it without requeueing.",
    "expired": "It expired before it was consumed.",
    "maxlen": "The queue was full and dropped its oldest message.",
    "delivery_limit": "It reached the queue's delivery limit.",
    "max_deliver": "It reached the consumer's delivery limit without being acknowledged.",
    "terminated": "A consumer terminated it.",
}


def explain_reason(reason: str) -> str:
    """Explain a reason in plain words, or return "" if it isn't a known keyword."""
    return MEANINGS.get(reason.lower(), "")
