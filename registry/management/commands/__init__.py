"""The commands, with one module each. They parse their options and call services."""
