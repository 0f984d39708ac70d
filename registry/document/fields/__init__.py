"""How a value is written into a control, and how typed text becomes a value."""
