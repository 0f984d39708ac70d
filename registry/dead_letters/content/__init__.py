"""The bodies and headers of stored messages: encrypted, masked, shown, searched and exported."""
