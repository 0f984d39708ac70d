"""Design records: read, save, check and submit."""
