"""What people read about the API: its introduction, groups, summaries and examples."""
