"""Time lines of the attempts of a call or a message."""
