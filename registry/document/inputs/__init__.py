"""What an author sends, and how typed text becomes a value or an answer."""
