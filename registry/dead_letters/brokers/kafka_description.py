"""Describes Kafka."""

import re
from collections.abc import Iterator, Mapping

from .base import KAFKA_UNREAD, Mode
from .description import AWS_REGION, AddressFormat, Description, Difference, InvalidAddress, Login, Option, Resend

OAUTH, MSK_IAM = "OAUTHBEARER", "AWS_MSK_IAM"
MECHANISMS = ("PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512", OAUTH, MSK_IAM)
OAUTH_EXTENSIONS = ("logicalCluster", "identityPoolId")
"""Confluent Cloud requires these with a token."""
EXTENSION = Option(re.compile("[A-Za-z0-9_,-]{1,200}"), "Write the ID as Confluent Cloud shows it.")


def _check_options(scheme: str, options: Mapping[str, str]) -> None:
    mechanism = options.get("sasl")
    if mechanism == MSK_IAM and (scheme != "kafkas" or "region" not in options):
        fix = f"Write it as in kafkas://b-1.example.com:9098?sasl={MSK_IAM}&region=eu-west-1."
        raise InvalidAddress("needs TLS and a region for IAM", fix)
    for name, needed_mechanism in {"region": MSK_IAM, **dict.fromkeys(OAUTH_EXTENSIONS, OAUTH)}.items():
        if name in options and mechanism != needed_mechanism:
            raise InvalidAddress(f"has the option {name}", f"Leave it out, or add sasl={needed_mechanism}.")


def _choose_login(options: Mapping[str, str]) -> Login:
    return {OAUTH: Login.OAUTH, MSK_IAM: Login.AWS}.get(options.get("sasl", ""), Login.PASSWORD)


def _list_differences(resend: Resend) -> Iterator[Difference]:
    if KAFKA_UNREAD in dict(resend.stored_headers):
        yield Difference("A header name is not UTF-8, so the message will be refused.")
    if resend.keeps_partition and resend.key is not None and resend.partition is None:
        yield Difference("The original partition is unknown, so murmur2 chooses one. See the source's settings.")


KAFKA = Description(
    label="Kafka",
    client="kafka.Kafka",
    address=AddressFormat(
        "kafkas://kafka-1.example.com:9093,kafka-2.example.com:9093",
        {"kafka": 9092, "kafkas": 9093},
        tls_scheme="kafkas",
        options={
            "sasl": Option(re.compile("|".join(MECHANISMS)), f"Choose one of {', '.join(MECHANISMS)}."),
            "region": AWS_REGION,
            **dict.fromkeys(OAUTH_EXTENSIONS, EXTENSION),
        },
        allows_several_hosts=True,
        check_options=_check_options,
    ),
    choose_login=_choose_login,
    reading_mode=Mode.CURSOR,
    counting_notes={
        "": "Kafka does not report the age of the oldest message unless messages are read. It counts offsets, so with"
        " transactions or compaction there are fewer messages."
    },
    blind_spot="Many clients commit a message before processing it. A hung consumer then can't be detected.",
    has_plain_topics=True,
    has_partitions=True,
    has_tombstones=True,
    list_common_differences=lambda _: ["Each record gets the time of the redrive as its timestamp."],
    list_differences=_list_differences,
)
