"""What `manage.py` runs, and what its commands share."""
