"""What the types of the record say about its fields, and how typed text becomes their values."""
