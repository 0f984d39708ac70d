"""What is wrong now, in one list."""
