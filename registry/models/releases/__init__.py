"""Releases, overrides, rollouts, schedules, and the instances that follow them."""
