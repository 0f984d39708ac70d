"""Reviews: signatures, comments and evidence."""
