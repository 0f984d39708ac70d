"""Plans and applies imports. The console, the API and followed URLs only show or apply these plans."""
