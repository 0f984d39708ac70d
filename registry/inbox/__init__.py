"""What waits for a person, for the console and the API."""
