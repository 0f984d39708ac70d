"""Headers of .NET libraries: NServiceBus with ServiceControl, MassTransit, Rebus."""

import re
from datetime import UTC, datetime

from .base import (
    MAX_STACK_LENGTH,
    MAX_TEXT_LENGTH,
    Failure,
    Family,
    HeaderFields,
    is_wrapper,
    parse_count,
    parse_first_line,
    parse_time,
    unwrap_error_class,
)

BUS = "NServiceBus."
INFO = "NServiceBus.ExceptionInfo."
_EXCEPTION = re.compile(r"\b([A-Za-z_][\w.+`]{0,200}Exception)(?: \([^)\n]{0,100}\))?: ", re.ASCII)
_WIRE_FORMAT = re.compile(r"(\d{4}-\d\d-\d\d) (\d\d:\d\d:\d\d):(\d{6}) Z", re.ASCII)


def _parse_nservicebus(fields: HeaderFields) -> Failure:
    retries = parse_count(fields.get_value(f"{BUS}Retries"))
    return Failure(
        error_class=unwrap_error_class(
            fields.get_text(f"{INFO}ExceptionType"), fields.get_text(f"{INFO}InnerExceptionType")
        ),
        message=fields.get_text(f"{INFO}Message"),
        origin=fields.get_text(f"{BUS}FailedQ"),
        died_at=_parse_wire_time(fields.get_text(f"{BUS}TimeOfFailure")),
        # Delayed retries follow a first attempt. The number of immediate retries before each of them isn't recorded.
        attempts=parse_count(retries + 1) if retries is not None else None,
        stack=fields.get_text(f"{INFO}StackTrace", max_length=MAX_STACK_LENGTH),
        consumer=fields.get_text(f"{BUS}ProcessingEndpoint"),
        sent_at=_parse_wire_time(fields.get_text(f"{BUS}TimeSent")),
        # The header lists several types, the most derived first, each with its assembly.
        event_type=fields.get_text(f"{BUS}EnclosedMessageTypes").partition(";")[0],
    )


def _parse_masstransit(fields: HeaderFields) -> Failure:
    retries = parse_count(fields.get_value("MT-Fault-RetryCount"))
    redeliveries = parse_count(fields.get_value("MT-Fault-RedeliveryCount", "MT-Redelivery-Count"))
    has_counts = retries is not None or redeliveries is not None
    return Failure(
        reason=fields.get_text("MT-Reason"),
        error_class=fields.get_text("MT-Fault-ExceptionType"),
        message=fields.get_text("MT-Fault-Message"),
        origin=fields.get_text("MT-Fault-InputAddress"),
        died_at=fields.get_time("MT-Fault-Timestamp"),
        # Each delivery has one attempt and its retries. Only the last delivery's retries are recorded.
        attempts=parse_count(((retries or 0) + 1) * ((redeliveries or 0) + 1)) if has_counts else None,
        stack=fields.get_text("MT-Fault-StackTrace", max_length=MAX_STACK_LENGTH),
        consumer=fields.get_text("MT-Fault-ConsumerType"),
        event_type=fields.get_text("MT-Fault-MessageType", "MT-MessageType").partition(";")[0],
    )


def _parse_rebus(fields: HeaderFields) -> Failure:
    stack = fields.get_text("rbs2-error-details", max_length=MAX_STACK_LENGTH)
    name, message = _find_thrown_error(stack)
    return Failure(
        error_class=name,
        message=message,
        origin=fields.get_text("rbs2-source-queue"),
        attempts=parse_count(fields.get_value("rbs2-delivery-count")),
        stack=stack,
        sent_at=fields.get_time("rbs2-senttime"),
        event_type=fields.get_text("rbs2-msg-type"),
    )


def _find_thrown_error(details: str) -> tuple[str, str]:
    """Return the class and message of the first error in Rebus's details that doesn't only wrap another."""
    error = parse_first_line(details)
    for match in _EXCEPTION.finditer(details[:MAX_TEXT_LENGTH]):
        error = match[1], details[match.end() : match.end() + MAX_TEXT_LENGTH].partition("\n")[0].strip()
        if not is_wrapper(match[1]):
            break
    return error


def _parse_wire_time(time_text: str) -> datetime | None:
    """Parse NServiceBus's time format: 2026-11-04 08:11:52:123456 Z."""
    match = _WIRE_FORMAT.fullmatch(time_text)
    if match is None:
        return parse_time(time_text)
    try:
        return datetime.fromisoformat(f"{match[1]}T{match[2]}.{match[3]}").replace(tzinfo=UTC)
    except ValueError:
        return None


FAMILIES = (
    Family(
        "NServiceBus",
        (
            *("nservicebus.exceptioninfo.", "nservicebus.failedq", "nservicebus.timeoffailure"),
            *("nservicebus.retries", "nservicebus.retries.timestamp", "nservicebus.flretries"),
            *("servicecontrol.", "$.diagnostics.", "nservicebus.processingendpoint", "nservicebus.processingmachine"),
        ),
        _parse_nservicebus,
        identifying_names=("nservicebus.exceptioninfo.", "nservicebus.failedq", "nservicebus.timeoffailure"),
    ),
    # MT-Fault-Address isn't owned: the producer sets it to say where faults are sent.
    Family(
        "MassTransit",
        (
            *("mt-reason", "mt-redelivery-count", "mt-fault-exceptiontype", "mt-fault-message", "mt-fault-stacktrace"),
            *("mt-fault-timestamp", "mt-fault-inputaddress", "mt-fault-consumertype", "mt-fault-messagetype"),
            *("mt-fault-retrycount", "mt-fault-redeliverycount", "mt-host-"),
        ),
        _parse_masstransit,
        identifying_names=(
            "mt-reason",
            "mt-redelivery-count",
            "mt-fault-exceptiontype",
            "mt-fault-message",
            "mt-fault-retrycount",
        ),
    ),
    Family("Rebus", ("rbs2-error-details", "rbs2-source-queue", "rbs2-delivery-count"), _parse_rebus),
)
