"""Pages that compare designs with what runs."""
