"""Rules for what people write: notes, secrets, personal data and hidden characters."""
