"""What pipelines get for ordinary edits of each kind of record, and for the replacement of its provider."""

import json
from pathlib import Path
from typing import Any

import yaml

from registry.services.change_sets import runs

from .records import build_variant
from .session import Answers, Session

INPUTS = yaml.safe_load(Path(__file__).with_suffix(".yaml").read_text())


def run(session: Session) -> Answers:
    session.post("systems", slug="ledger", name="Ledger", team="platform", contact="ledger@example.com")
    answers: Answers = {}
    for slug, kind in INPUTS["kinds"].items():
        record = build_record(slug)
        session.approve(slug, record)
        for name, changes in ({"unchanged": {}} | kind["edits"]).items():
            answers |= _plan(session, slug, name, build_variant(changes, record))
    return answers | _replace_provider(session) | _change_description(session)


def build_record(kind: str) -> dict[str, Any]:
    return build_variant(INPUTS["kinds"][kind]["record"], INPUTS["common"])


def _plan(session: Session, slug: str, name: str, record: dict[str, Any]) -> Answers:
    file = session.folder / f"{slug}.json"
    file.write_text(json.dumps(record))
    [step] = session.post("plan", files={file.name: file.read_text()})["items"]
    assert step["difference"], step["findings"]
    return {
        f"edit/{slug}/{name}": {
            "verdict": step["verdict"],
            "verdict of the difference": step["difference"]["verdict"],
            "changes": [change["path"] for change in step["difference"]["changes"]],
            "exit": session.run_command("diff --fail-on breaking", file),
        },
        f"findings/{slug}/{name}": {
            f"{finding['code']} {finding['path']}": finding["severity"] for finding in step["findings"]
        },
    }


def _replace_provider(session: Session) -> Answers:
    """The script only knows the new base URLs."""
    key = session.post("change-sets", system="billing-service", successor="ledger", integrations=[*INPUTS["kinds"]])[
        "id"
    ]
    answers: Answers = {}
    new_urls = {}
    for slug, record in _read_records(session, key).items():
        answers[f"replacement/{slug}/preview"] = {"state": record["state"]}
        new_urls[slug] = {path: "https://ledger.example.com/v1" for path in record["values"] if "base_urls" in path}
    session.post(f"change-sets/{key}/values", values=new_urls)
    for slug, record in _read_records(session, key).items():
        answers[f"replacement/{slug}/with-urls"] = {field: record[field] for field in ("state", "values", "verdict")}
    return answers


def _change_description(session: Session) -> Answers:
    """A change set, a saved draft and `sync` each have a verdict of their own."""
    values = {"contracts[link].definition.columns[amount].description": "In euros"}
    key = session.post("change-sets", integrations=["csv"], values=values)["id"]
    verdicts = {"preview": _read_records(session, key)["csv"]["verdict"]}
    preview = session.get(f"change-sets/{key}")
    justifications = dict.fromkeys(preview["warnings"], "Yes")
    submission = {"title": "Typo", "reason": "A typo", "state": preview["state"], "justifications": justifications}
    session.post(f"change-sets/{key}/submit", **submission)
    verdicts["submitted"] = _read_records(session, key)["csv"]["verdict"]
    verdicts["diff"] = session.get("integrations/csv/diff")["verdict"]
    verdicts["sync"] = len(session.get("integrations/csv/descriptions")["breaking_changes"])
    return {"description": verdicts}


def _read_records(session: Session, key: int) -> dict[str, Any]:
    runs.continue_all()
    return {record["integration"]: record for record in session.get(f"change-sets/{key}")["records"]}
