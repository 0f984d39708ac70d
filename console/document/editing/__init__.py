"""The changes of the draft that follow from what an author types and presses."""
