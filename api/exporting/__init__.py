"""The exports of a record."""
