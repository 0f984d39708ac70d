"""Preselects answers when a person opens an import. They only count once the person has sent them."""

from dataclasses import replace

from registry import importers
from registry.authoring import uploads
from registry.importing import matching, operation_ticks, plans, repeated_imports
from registry.importing.answers import Answers
from registry.models import Revision, Upload


@uploads.convert_errors()
def plan_with_proposals(upload: Upload, answers: Answers, draft: Revision | None) -> plans.ImportPlan:
    """Return the plan for the first view of the preview.

    If a newer file doesn't fit into the draft, the operations that the draft already has are ticked.
    """
    answers, parsed = _propose_answers(upload, answers, draft)
    # The systems only change how messages are read.
    has_messages = parsed.format == "asyncapi" or "events" in parsed.document
    plan = plans.plan_import(upload, answers, draft, None if has_messages else parsed)
    if draft and plan.has_too_many and (ticks := operation_ticks.list_used(draft.record, plan.parsed)):
        return plans.plan_import(upload, replace(plan.answers, only=ticks), draft)
    return plan


def drop_misread_texts(answers: Answers) -> Answers:
    """Forget the name and the purpose that were proposed in another encoding."""
    if not answers.name.isascii() and "name" not in answers.from_first_form:
        answers = replace(answers, name="")
    if not (answers.purpose or "").isascii() and "purpose" not in answers.from_first_form:
        answers = replace(answers, purpose=None)
    return answers


def _propose_answers(
    upload: Upload, answers: Answers, draft: Revision | None
) -> tuple[Answers, importers.ImportResult]:
    """Also return the file as it was read with the proposed ticks."""
    before = draft.record if draft else None
    answers = replace(answers, encoding=answers.encoding or uploads.propose_encoding(bytes(upload.content)))
    parsed = plans.read_file(upload, replace(answers, consumer="", provider=""))
    contract_name = answers.contract or matching.find_target_contract(parsed, before)
    previous = repeated_imports.load_previous(draft, parsed, contract_name)
    if before and parsed.offers and (ticks := operation_ticks.recall_ticks(before, parsed, previous)):
        ticked_part = plans.read_file(upload, replace(answers, only=ticks))
        if parsed.format == "graphql" or any(offer.is_selected for offer in ticked_part.offers):
            answers, parsed = replace(answers, only=ticks), ticked_part
    if guessed := importers.guess_sides(parsed):
        sides = matching.match_sides(guessed, answers.sides, parsed, before)
        answers = replace(answers, consumer=sides.consumer, provider=sides.provider, described=sides.described or "")
    answers = replace(
        answers,
        name=answers.name or parsed.title,
        purpose=answers.purpose or (None if before else parsed.document.get("overview", {}).get("purpose")),
        contract=contract_name,
        envelope=answers.envelope or repeated_imports.recall_answer(previous, "envelope"),
    )
    return answers, parsed
