"""Pages for creating, listing, comparing and retiring integrations, and for their drafts."""
