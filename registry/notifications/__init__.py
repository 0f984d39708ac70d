"""Notifications: in the console, by e-mail, and by webhooks."""
