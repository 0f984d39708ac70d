"""Describes Amazon SQS."""

import re
from collections.abc import Iterator
from urllib.parse import parse_qs, urlsplit

from .base import MESSAGE_ID, SDK_ID, SQS_MAX_ATTRIBUTES, SQS_PREFIXES, Mode, get_header
from .description import AWS_REGION, AddressFormat, Description, Difference, FailureRecord, Login, Option, Resend

ID_HEADERS = ("ce_id", "ce-id", "cloudevents:id", "cloudevents_id", MESSAGE_ID)
"""Headers that may contain the ID by which consumers recognize a message: SQS assigns a new ID at each send."""
_REGION_IN_HOST = re.compile(r"(?:^|\.)([a-z]{2,4}(?:-[a-z]+)+-\d+)\.(?:queue\.|vpce\.)?(?:amazonaws\.|api\.a)")


def find_region(url: str) -> str:
    """Return the region that requests are signed for: the stated one, or else that in Amazon's host name."""
    parts = urlsplit(url)
    if regions := parse_qs(parts.query).get("region"):
        return regions[0]
    if match := _REGION_IN_HOST.search(parts.hostname or ""):
        return match[1]
    return "us-east-1"


def _list_differences(resend: Resend) -> Iterator[Difference]:
    # The attempt's number takes the first free attribute, and the ID the second.
    room = SQS_MAX_ATTRIBUTES - sum(not name.startswith(SQS_PREFIXES) for name, _ in resend.sent_headers)
    if room < 1:
        yield Difference(
            "There is no room for the attribute x-registry-attempt: its consumer can't report the message as processed."
        )
    if room < 2 and not get_header(resend.sent_headers, *ID_HEADERS, SDK_ID):
        yield Difference("There is no room for the attribute message-id, which carries the original ID.")


SQS = Description(
    label="Amazon SQS",
    client="sqs.SQS",
    address=AddressFormat(
        "https://sqs.eu-west-1.amazonaws.com?region=eu-west-1",
        {"https": 443, "http": 80},
        tls_scheme="https",
        path=re.compile("(/.*)?"),
        options={"region": AWS_REGION, "account": Option(re.compile("[0-9]{12}"), "Write the 12 digits of its ID.")},
    ),
    choose_login=lambda _: Login.AWS,
    reading_mode=Mode.CONSUME,
    consume_risk="Messages are deleted from the queue once they are stored here. While they are collected, other"
    " consumers don't see them for two minutes. Each read raises their receive count.",
    look_risk="The messages are received and put back. That raises their receive count, so a look is refused if"
    " the queue has a redrive policy. Other consumers don't see them for a moment. A standard queue chooses which ones"
    " are shown.",
    blind_spot="SQS only estimates a queue's length, so a purge or one hung consumer among several may be missed.",
    assigns_message_ids=True,
    limits_header_count=True,
    failure_record=FailureRecord.SOURCE_ARN,
    keeps_sent_time=True,
    list_common_differences=lambda _: ["Each message gets a new SQS message ID, time, sender and deduplication ID."],
    list_differences=_list_differences,
)
