"""Which signatures a review needs, and whether they can still be given."""
