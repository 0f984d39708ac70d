"""Files: their writer, their layout and their deadline."""

from ...definitions import due_times, layouts
from ...record import pointers
from ...record.contracts import Definition
from ...record.findings import Repair, Severity
from ..base import About, MergedResults, RuleResults, Scope, merged_rule, rule


@rule("file-writer-missing", Severity.HINT, "A file without a writer", on=Definition)
def check_file_writer_missing(scope: Scope[Definition]) -> RuleResults:
    """A file flows from its writer to its reader. Without a writer, the map draws no arrow, and can't say who waits.

    Example: Billing connects to the bank. Better: Billing connects to the bank, and writes the file.

    Choose the side that writes the file.
    """
    if scope.contract.protocol == "file" and scope.part.written_by is None:
        yield "written_by", "The direction of the file is not stated.", "Choose the side that writes it."


@merged_rule(
    "Fields that don't fit together", on=Definition, hints="layout-gap layout-overlap layout-incomplete layout-filler"
)
def check_layout(scope: Scope[Definition]) -> MergedResults:
    """In a fixed-width file, each character belongs to one field. A gap or an overlap is usually a typing mistake.
    Changes can only be compared if every field has its start and its length.

    Bad: Amount from 3 with length 10, and Currency from 12. Good: Currency from 13.

    Correct the start or the length, or add a filler.
    """
    columns = scope.part.columns
    if not layouts.is_positional(scope.part):
        return
    paths = [f"columns{step}" for step in pointers.list_item_steps(columns)]
    if unplaced := [path for path, column in zip(paths, columns, strict=True) if not column.positions]:
        message = f"Start or length is missing in {len(unplaced):,} of {len(columns):,} fields."
        yield "layout-incomplete", f"{unplaced[0]}.start", message, "State both, so that changes can be compared."
    unmarked = []
    for record in layouts.list_records(columns):
        for positions, field, overlapped in record.iter_position_problems():
            path, place = f"{paths[field.row]}.start", layouts.format_positions(positions)
            if overlapped:
                claim = About(field.name, f"overlaps {overlapped.name} at {place}.")
                yield "layout-overlap", path, claim, "Correct the start, the length or the record type."
            else:
                message = f"No field covers {place}, before {field.name}."
                yield "layout-gap", path, message, "Correct the start or the length, or add a filler."
        for row, column in record.fields:
            if column.filler is None and not column.is_filler and layouts.UNUSED_NAME.fullmatch(column.name or ""):
                unmarked.append(f"{paths[row]}.filler")
    if unmarked:
        repair = Repair("Mark such fields as fillers", tuple((path, True) for path in unmarked))
        yield (
            "layout-filler",
            unmarked[0],
            "This field's name suggests a filler.",
            "Say whether readers ignore it.",
            repair,
        )


@rule("deadline-without-days", Severity.HINT, "A deadline without scheduled days", on=Definition)
def check_deadline_without_days(scope: Scope[Definition]) -> RuleResults:
    """A file is only late on a day on which it is scheduled. Without such days, nobody is told of a missing file.

    Bad: the schedule “after each closing”. Good: weekdays, or Tue-Sat at 00:30 Europe/London.

    Name the days in the schedule.
    """
    obstacle = due_times.read(due_times.Timing.of(scope.part)).obstacle if scope.part.deadline else None
    if obstacle == due_times.Obstacle.NO_CALENDAR:
        yield "deadline", f"{obstacle}.", "Name one, such as GB-ENG or TARGET2."
    elif obstacle == due_times.Obstacle.UNREAD:
        yield (
            "deadline",
            "The deadline can't be checked without a readable schedule.",
            "Correct the schedule, or enter only its days, such as Mon-Fri.",
        )
