"""How sensitive the data of a contract or an event is."""

from typing import Literal, get_args

Classification = Literal["public", "internal", "confidential", "personal", "sensitive_personal"]
PERSONAL = ("personal", "sensitive_personal")
UNCLASSIFIED = "unclassified"
"""Stands for a missing classification in approval rules and filters."""
FILTER_VALUES = (*get_args(Classification), UNCLASSIFIED)
