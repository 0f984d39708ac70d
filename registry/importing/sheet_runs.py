"""Imports a confirmed sheet as a run with one step, so that it is all or nothing."""

import hashlib
import json
from collections.abc import Callable, Iterable, Mapping
from typing import Any

from registry.importers.sheets.assignments import COLUMN, WORDS, Question
from registry.importers.sheets.editors import Editor
from registry.importing import sheet_imports
from registry.models import Person, SheetChoices, Upload
from registry.support.errors import Conflict


def dump_answers(answers: Mapping[str, str], plan: sheet_imports.Plan) -> dict[str, Any]:
    """Return what `SheetImport` takes."""
    return {"answers": dict(answers), "corrects": plan.corrects, "digest": plan.digest}


def recall_answers(questions: Iterable[Question], *, by: Person) -> dict[str, str]:
    """Return the person's choices for their last sheet with the same headings, for a preview to propose."""
    choices = SheetChoices.objects.filter(person=by, headings_hash=_hash_headings(questions)).first()
    return json.loads(choices.answers_json) if choices else {}


def _remember_answers(answers: Mapping[str, str], questions: Iterable[Question], *, by: Person) -> None:
    """Store the answers for the next sheet with these headings.

    Whether words limit settings is asked anew, because the words may be others.
    """
    lasting_answers = {key: answer for key, answer in answers.items() if ":" in key and not key.startswith(f"{WORDS}:")}
    SheetChoices.objects.update_or_create(
        person=by, headings_hash=_hash_headings(questions), defaults={"answers_json": json.dumps(lasting_answers)}
    )


def _hash_headings(questions: Iterable[Question]) -> str:
    keys = sorted(question.key for question in questions if question.subject == COLUMN)
    return hashlib.sha256(ascii(keys).encode()).hexdigest()


class SheetImport:
    def __init__(self, load_editor: Callable[[], Editor], upload: Upload, confirmed: dict[str, Any]) -> None:
        self.editor, self.upload, self.confirmed = load_editor(), upload, confirmed

    def do_step(self, outcome: dict[str, Any], report_progress: Callable[[int], None], *, by: Person) -> bool:
        report_progress(0)
        plan = sheet_imports.plan_import(
            bytes(self.upload.content),
            self.upload.filename,
            self.confirmed["answers"],
            editor=self.editor,
            corrects=self.confirmed["corrects"],
            by=by,
        )
        if plan.digest != self.confirmed["digest"]:
            raise Conflict("The registry has changed since the preview.", "Check the preview, and confirm again.")
        sheet_imports.apply_import(plan, by=by, report_progress=report_progress)
        _remember_answers(self.confirmed["answers"], plan.questions, by=by)
        outcome.update(
            created=plan.main_creation,
            corrected_count=len(plan.corrections) if plan.corrects else 0,
            marked_count=len(plan.new_marks) if plan.corrects else 0,
            differing_count=sum(bool(plan_item.differences) for plan_item in plan.integrations),
            has_drafts=plan.draft_count > 0,
            left_out=[left_out.text for left_out in plan.left_out],
        )
        return False
