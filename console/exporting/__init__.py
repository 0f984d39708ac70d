"""The downloads of a record."""
