"""What services are served and what they report: live settings, their feed, and shares of limits."""
