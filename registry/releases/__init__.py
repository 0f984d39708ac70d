"""Live settings: releases, overrides, schedules, and the reports of instances."""
