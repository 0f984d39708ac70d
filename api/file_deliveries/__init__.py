"""Reports of file deliveries."""
