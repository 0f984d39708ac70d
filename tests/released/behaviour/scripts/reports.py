"""What `can-release` answers after each step of a sequence of `report`. Releases read JUnit files since 0.9.0."""

from pathlib import Path
from typing import Any

import yaml

from registry.models import Environment, System
from registry.services.accounts import tokens

from . import edits
from .session import Answers, Session

INPUTS = yaml.safe_load(Path(__file__).with_suffix(".yaml").read_text())
OUTCOMES = {"passes": "", "fails": "<failure/>", "is-skipped": "<skipped/>"}


def run(session: Session) -> Answers:
    _, provider_token = tokens.issue_service(
        name="ci",
        system=System.objects.get(slug="billing-service"),
        environment=Environment.objects.get(slug="production"),
        by=session.administrator,
    )
    tokens_by_reporter = {"consumer": session.service_token, "provider": provider_token, "person": session.token}
    record = edits.build_record("rest") | {"testing": {"scenarios": INPUTS["scenarios"]}}
    answers: Answers = {}
    for slug, steps in INPUTS["sequences"].items():
        session.approve(slug, record)
        _report(session, slug, "all-pass", session.service_token)
        for number, step in enumerate(steps, 1):
            reporter, _, report = step.partition(" ")
            exit_code = _report(session, slug, report, tokens_by_reporter[reporter])
            answers[f"report/{slug}/{number}"] = {"report": exit_code, **_ask_gate(session, slug)}
    return answers


def _report(session: Session, slug: str, report: str, token: str) -> int:
    if report in ("--passed", "--failed"):
        return session.run_command(f"report {slug} {report} --scenario", "Provider returns 500", token=token)
    file = session.folder / "report.xml"
    file.write_text(_build_xml(INPUTS["files"][report]))
    return session.run_command(f"report {slug} --junit", file, token=token)


def _build_xml(tests: str | list[str]) -> str:
    if isinstance(tests, str):
        return tests
    cases = ""
    for test in tests:
        name, outcome = test.split()
        cases += f'<testcase classname="shop" name="{name}">{OUTCOMES[outcome]}</testcase>'
    return f'<testsuite name="pytest">{cases}</testsuite>'


def _ask_gate(session: Session, slug: str) -> dict[str, Any]:
    command = f"can-release {slug} --to production"
    scenarios = session.get(f"integrations/{slug}/scenario-results")["scenarios"]
    return {
        "scenario": scenarios[0]["outcome"],
        "can-release": session.run_command(command),
        "require-results": session.run_command(f"{command} --require-results"),
    }
