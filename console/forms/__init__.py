"""What the forms of all features share."""
