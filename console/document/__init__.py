"""The design record as one document, in which it is written and read. See ADR 40."""
