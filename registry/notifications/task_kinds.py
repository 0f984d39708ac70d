"""The kinds of tasks in the inbox. They are here because the rows in `kinds` name them."""

from enum import StrEnum, auto


class TaskKind(StrEnum):
    OUTAGE = auto()
    DEAD_LETTERS = auto()
    SET_DESTINATION = auto()
    SIGN = auto()
    SIGN_CHANGE_SET = auto()
    SUBMIT_CHANGE_SET = auto()
    APPROVE_REDRIVE = auto()
    DECIDE_REDRIVE = auto()
    REVIEW_OVERRIDE = auto()
    RETIRE = auto()
    CONFIRM = auto()
    PROMOTE = auto()
    STUCK_REVIEW = auto()
    RETURNED_PARTY = auto()
    REORGANISE = auto()
    UNSIGNED = auto()
    REVISE = auto()
    REPLY = auto()
    READ = auto()
