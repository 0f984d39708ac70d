"""The organisation, and the first steps in an empty registry."""
