"""The document for a partner, as PDF and Word. It is written for readers: it has no empty parts and no raw schemas."""
