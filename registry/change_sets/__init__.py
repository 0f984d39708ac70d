"""One change for many records. Each record takes the same path as it would alone (ADR 48)."""
