"""What programs do with a registry. These scripts also run in released commits, so they use public interfaces."""

import json
import os
import subprocess
import sys
from pathlib import Path

from server.places import PROJECT

from . import command_line, files, plans, redrives
from .session import Answers, Session

HAS_JUNIT = (PROJECT / "registry/services/monitoring/junit_reports.py").exists()
"""True since 0.9.0. Earlier releases lack the commands and fields that `reports` and `edits` use."""


def collect_answers(url: str, folder: Path, *, runs_gates: bool = HAS_JUNIT) -> Answers:
    """Run all scripts against an empty registry, and return each answer by its subject."""
    session = Session(url, folder)
    answers: Answers = {}
    for script in (plans, command_line, files, redrives):
        answers.update(script.run(session))
    if (PROJECT / "registry/services/change_sets").exists():
        from . import company_changes

        answers.update(company_changes.run(session))
    if runs_gates:
        from . import edits, reports

        # The provider of the other scripts has changed its team by now.
        session.post("systems", slug="billing-service", name="Billing", team="payments")
        answers.update(reports.run(session))
        answers.update(edits.run(session))
    answers.update(_collect_sdk_errors())
    return answers


def _collect_sdk_errors() -> Answers:
    """The Python SDK defines its errors when it is imported, so it needs a new process."""
    command = [sys.executable, str(Path(__file__).with_name("sdk_errors.py"))]
    environment = os.environ | {"PYTHONPATH": "sdk/python/src", "NO_PROXY": "*"}
    return dict(json.loads(subprocess.check_output(command, cwd=PROJECT, env=environment)))
