"""Whether the instances have loaded the signed timeouts, retries, breakers and limits, and call the signed URLs."""

from collections.abc import Iterator
from datetime import datetime
from functools import partial

from registry.delivery import features
from registry.delivery.uptake import GRACE_PERIOD
from registry.design.diff.consequence import format_names
from registry.design.phrases import format_count, join_words
from registry.design.record import DesignRecord
from registry.design.record.message_retries import find_contract_with_retries, list_retried_topics
from registry.monitoring.promises.evidence import Evidence
from registry.monitoring.promises.promise import Kind, Promise, State, Step
from registry.releases.own_urls import name_instances

SILENT = "No instance reports any more"
PARTS = {"timeouts": "timeouts", "retry": "retries", "circuit_breaker": "breaker", "rate_limit": "limits"}


def check_settings(record: DesignRecord, evidence: Evidence, now: datetime) -> Iterator[Promise]:
    """Yield at most one promise, for all settings together. The first branch that applies decides."""
    release, counts = evidence.release, evidence.uptake.counts
    served = release.settings["contracts"]
    names = [name for part, name in PARTS.items() if any(contract.get(part) for contract in served.values())]
    with_settings = {name for name, contract in served.items() if any(map(contract.get, PARTS))}
    applied_by_code = {contract.name or "" for contract in record.contracts if not contract.traits.is_call}
    retried_topics = {topic.name or "" for topic in list_retried_topics(record)}
    if retried_topics:
        names.append("retries of messages")
    if evidence.instances_with_other_url:
        names.append("URLs")
    if not names:
        return
    sentence = f"Services have loaded the signed {join_words(names)}"
    promise = partial(Promise, Kind.SETTINGS, "overview", sentence, name="Settings in services")
    details = Step("See the instances", evidence.build_path("live"))
    reported = partial(promise, step=details, source="SDK reports", observed_at=evidence.reported_at)
    running = evidence.uptake.total - counts.get("silent", 0)
    wrong = counts.get("refused", 0) + counts.get("differs", 0)
    if release.released_at < now - GRACE_PERIOD:
        wrong += counts.get("behind", 0)
    instances = format_count(running, "instance")
    drift = next((difference for difference in evidence.differences if difference.kind in ("timeout", "load")), None)
    consumed_names = {consumption.topic for consumption in evidence.consumption}
    # A contract states retries for these topics, but consumers only apply those of the topic.
    doubtful_topics = {topic.name or "" for topic in record.topics if find_contract_with_retries(record, topic)}
    if wrong:
        yield reported(State.FAILS, f"Other settings in {wrong:,} of {instances}")
    elif strays := evidence.instances_with_other_url:
        verb = "doesn't" if len(strays) == 1 else "don't"
        yield reported(State.FAILS, f"{name_instances(strays, len(strays))} {verb} call the signed URL")
    elif ignored_settings := features.name_settings(evidence.ignored_features):
        yield reported(State.FAILS, f"An instance ignores {join_words(sorted(ignored_settings))}")
    elif doubtful_topics & consumed_names:
        step = Step("Set retries on the topic", evidence.build_path("design"))
        yield reported(State.FAILS, "Consumers don't apply a contract's retries to messages", step=step)
    elif not running and evidence.was_last_report_of_service:
        yield reported(State.NOT_KNOWN, SILENT, title=SILENT, since=evidence.reported_at)
    elif release.override_id:
        step, text = Step("See the override", details.path), "An override replaces signed values"
        yield promise(State.FAILS, text, step, "Release", release.released_at, is_listed_elsewhere=True)
    elif drift:
        step = Step("See the calls", f"{evidence.build_path('integration')}&show=observed#observed")
        yield promise(
            State.FAILS,
            f"{drift.title}. Observed: {drift.observed}",
            step,
            "Telemetry",
            drift.started_at,
            is_listed_elsewhere=True,
        )
    elif not evidence.uptake.total:
        step = Step("Connect a service", evidence.build_path("connect"))
        yield promise(State.NOT_SET_UP, "No service reports its settings", step)
    elif not running:
        yield reported(State.NOT_KNOWN, SILENT)
    elif counts.get("on", 0) < running:
        title = "Instances don't say which settings they use" if counts.get("unknown") else ""
        yield reported(State.NOT_KNOWN, f"Confirmed by {counts.get('on', 0):,} of {instances}", title=title)
    elif uncounted := (retried_topics | doubtful_topics) - consumed_names:
        yield reported(State.NOT_KNOWN, f"No consumer reports messages of {format_names(sorted(uncounted))}")
    elif silent_groups := _list_silent_groups(record, evidence):
        yield reported(State.NOT_KNOWN, f"No instance reports messages for {format_names(silent_groups)}")
    elif unseen := sorted((with_settings & applied_by_code) - evidence.called_contracts):
        yield reported(State.NOT_KNOWN, f"No SDK applies those of {format_names(unseen)}")
    elif unseen := sorted(with_settings - evidence.called_contracts):
        yield reported(State.NOT_KNOWN, f"No running instance has called {format_names(unseen)}")
    else:
        silent = f", {counts['silent']:,} more fell silent" if counts.get("silent") else ""
        yield reported(State.HOLDS, f"{running:,} of {instances}{silent}", name="Services use the signed settings")


def _list_silent_groups(record: DesignRecord, evidence: Evidence) -> list[str]:
    signed = {(topic.name or "", group) for topic in list_retried_topics(record) for group in topic.consumer_groups}
    return sorted({group for _, group in signed - evidence.consumers.readers})
