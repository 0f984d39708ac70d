"""The exit codes of the commands that pipelines run."""

import json

from registry.models import Integration

from .records import BASE, INPUTS, build_variant
from .session import Answers, Session

CHECKS = ("lint", "lint --fail-on warning", "diff --fail-on change", "diff --fail-on breaking", "plan")
VARIANTS = (
    "unchanged",
    "total-too-short",
    "capped-delays",
    "unknown-event-consumer",
    "other-path",
    "response-example-gains-field",
)


def run(session: Session) -> Answers:
    answers: Answers = {}
    record_file = session.folder / "base.json"
    for name in VARIANTS:
        record_file.write_text(json.dumps(build_variant(INPUTS["changed"][name])))
        answers[f"exit/{name}"] = {check: session.run_command(check, record_file) for check in CHECKS}
    commands = ["can-release base --to production", "can-release absent --to production", "can-retire base"]
    answers["exit/checks"] = {command: session.run_command(command) for command in commands}
    answers["exit/pull"] = session.run_command("pull --records --to", session.folder / "pulled")
    record_file.write_text(json.dumps(build_variant(INPUTS["changed"]["shorter-timeout"])))
    commands = ["push", "apply --yes -m Faster"]
    answers["exit/saving"] = {command: session.run_command(command, record_file) for command in commands}
    answers["exit/sync"] = _sync_descriptions(session)
    return answers


def _sync_descriptions(session: Session) -> dict[str, int]:
    session.approve("synced", BASE)
    file = session.folder / "openapi.json"
    file.write_text(json.dumps(INPUTS["description"]))
    exit_codes = {"first": session.run_command("sync --contract api synced", file)}
    session.approve_draft(Integration.objects.get(slug="synced").current)
    for name, changes in INPUTS["changed_descriptions"].items():
        file.write_text(json.dumps(build_variant(changes, INPUTS["description"])))
        exit_codes[name] = session.run_command("sync --fail-on breaking synced", file)
    return exit_codes
