"""Whether open reviews can still finish."""

from django.db import models
from django.db.models import Q

from .reviews import Review


class ReviewCheck(models.Model):
    """The last check of whether enough people are left to sign an open review."""

    review = models.OneToOneField(Review, on_delete=models.CASCADE, primary_key=True, related_name="last_check")
    checked_at = models.DateTimeField()
    obstacle = models.TextField(blank=True)
    """Why the review can't finish. Empty if it can."""

    class Meta:
        indexes = (models.Index(fields=("review",), condition=~Q(obstacle=""), name="review_check_with_obstacle"),)
