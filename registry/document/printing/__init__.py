"""Turns the drawn page into the blocks of PDF and Word, so that they have no sentences or order of their own."""
