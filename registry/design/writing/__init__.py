"""What helps an author: defaults, values that follow from others, and pasted text. Pure functions."""
