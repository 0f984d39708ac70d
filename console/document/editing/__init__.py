"""The controls, and the changes of the draft that follow from what an author types and presses."""
