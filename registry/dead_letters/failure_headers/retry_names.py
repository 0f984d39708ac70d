"""Recognizes retry topics, and the groups that read them, by their names."""

import re

RETRY_PART = re.compile(
    r"(?:^|[._-])(?:retry|retries|wait|delay|backoff|dlt|dlq)(?:[._-]?\d{1,12}(?:ms|sec|min|s|m|h)?){0,3}(?=$|[._-])",
    re.IGNORECASE,
)
"""The part of a name that marks a retry or dead-letter topic, such as -retry-1000 or .dlq."""


def strip_retry(name: str) -> str:
    """Return the topic that a retry topic is named after: orders for orders-retry-1000."""
    return RETRY_PART.sub("", name).strip("._-")


def strip_topic_suffix(group: str, topic: str) -> str:
    """Spring reads orders-retry-1000 with the group billing-retry-1000. Return billing for these."""
    suffix = RETRY_PART.search(group)
    if suffix and suffix.start() and topic.endswith(group[suffix.start() :]):
        return group[: suffix.start()]
    return group
