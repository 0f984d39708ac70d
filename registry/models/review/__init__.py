"""Reviews, signatures, approval rules and comments."""
