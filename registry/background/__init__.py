"""What background tasks share, so that a failing server only holds up its own work (ADR 43)."""
