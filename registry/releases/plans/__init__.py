"""The plan of a release: `loading` reads the state, `planning` decides, and `applying` writes (ADR 58)."""
