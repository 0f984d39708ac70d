"""Live settings in all formats that clients read, releases, overrides and instances."""
