"""Shows what has changed between two versions."""
