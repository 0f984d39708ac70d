"""The pages of file deliveries."""
