"""Turns the drawn page into the blocks of PDF and Word, so that they have its wording and order."""
