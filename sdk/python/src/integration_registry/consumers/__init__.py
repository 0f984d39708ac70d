"""Runs the handler of a message in one transaction with its ID, and says what to do with the message."""
