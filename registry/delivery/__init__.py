"""Live settings, compiled from approved design records."""
