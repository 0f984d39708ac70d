"""Asks the registry whether a version can be released, or an integration retired."""

from dataclasses import dataclass
from typing import Any
from urllib.parse import urlencode

from .remote import Away, Remote, integration_path


@dataclass(frozen=True, slots=True)
class Check:
    """One check. `state` is passed, failed, or not checked if nothing is known."""

    state: str
    text: str
    fix: str
    applies: bool


@dataclass(frozen=True, slots=True)
class Answer:
    """The result: whether no check failed, and all checks."""

    is_possible: bool
    checks: list[Check]
    warnings: tuple[str, ...] = ()
    version: str = ""
    proof: str = ""
    """For a release: works, fails or not_proven."""

    @property
    def is_proven(self) -> bool:
        return self.is_possible and self.proof == "works"


@dataclass(frozen=True, slots=True)
class CanRelease:
    """Whether a version can be released in an environment. Without a version, the newest one is checked."""

    integration: str
    environment: str
    version: str = ""
    require_results: bool = False

    def query(self, remote: Remote) -> Answer:
        params = {"environment": self.environment}
        if self.version:
            params["version"] = self.version
        if self.require_results:
            params["require_results"] = "true"
        return _parse_answer(
            remote.document(f"{integration_path(self.integration)}/can-release?{urlencode(params)}"), "can_release"
        )


@dataclass(frozen=True, slots=True)
class CanRetire:
    """Whether an integration can be retired."""

    integration: str

    def query(self, remote: Remote) -> Answer:
        return _parse_answer(remote.document(f"{integration_path(self.integration)}/can-retire"), "can_retire")


def _parse_answer(document: dict[str, Any], name: str) -> Answer:
    try:
        checks = [
            Check(str(check["state"]).replace("_", " "), check["text"], check["fix"], check["applies"])
            for check in document["checks"]
        ]
        warnings = tuple(document["warnings"])
        return Answer(document[name] is True, checks, warnings, document.get("version", ""), document.get("proof", ""))
    except (KeyError, TypeError) as error:
        raise Away(f"the response cannot be read: {error!r} is missing") from None
