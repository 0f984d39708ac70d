"""Keeps a redrive from harming the other messages of its destinations."""

from collections.abc import Mapping
from dataclasses import replace

from registry.dead_letters.brokers import Broker, BrokerBusy, BrokerError
from registry.dead_letters.brokers.hazards import Answer, Hazard
from registry.dead_letters.redrives.claiming import Claim
from registry.models import RedriveJob
from registry.support.validation import truncate

MAX_PROBLEM_LENGTH = 400
ADVICE = "Discard it, or edit it as a new event to send it anyway."


class ValueGuard:
    """Keeps a message from replacing a newer value of its key, as it would in a compacted topic.

    It lasts for one time slice of a redrive. If a broker doesn't answer now, what it told the plan counts.
    """

    def __init__(self, job: RedriveJob, clients: Mapping[str, Broker]) -> None:
        self._job = job
        self._clients = clients
        self._replacements: dict[str, Hazard] = {}

    def replaces_values(self, topic: str) -> Answer:
        if topic not in self._replacements:
            self._replacements[topic] = self._clients[topic].assess_replacement()
        answer = self._replacements[topic].answer
        if answer is Answer.UNKNOWN and self._job.get_planned(topic, "replaces_newer") == Answer.YES:
            return Answer.YES
        return answer

    def check_value(self, claim: Claim) -> Claim:
        """Return the claim with an obstacle if its message would replace a newer value."""
        topic = claim.attempt.destination or ""
        if claim.is_new_event or self.replaces_values(topic) is not Answer.YES:
            return claim
        try:
            if not self._clients[topic].has_newer_value(replace(claim.message, body=claim.failed_body)):
                return claim
            problem = "This message is no longer the latest record of its key."
        except BrokerError as error:
            problem = f"It couldn't be read to look for a newer record of this key. {error}"
        problem = truncate(f"{topic} keeps one value for each key. {problem}", MAX_PROBLEM_LENGTH)
        return replace(claim, obstacle=f"{problem} {ADVICE}")


def require_known_limit(job: RedriveJob, client: Broker, claim: Claim) -> None:
    """Raise BrokerBusy if the plan has promised to wait for room, and the limit can't be read now."""
    topic = claim.attempt.destination or ""
    if job.get_planned(topic, "removes_waiting") == Answer.YES:
        removal = client.assess_removal(claim.message)
        if removal.answer is Answer.UNKNOWN:
            raise BrokerBusy(f"It isn't known whether {topic} has room. {removal.reason}")
