"""Sign-in, the user's own account, and the pages on which administrators manage people."""
