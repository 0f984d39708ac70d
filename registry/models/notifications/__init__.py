"""Notices, webhooks and the outbox."""
