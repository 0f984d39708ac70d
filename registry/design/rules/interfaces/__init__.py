"""Rules for what the parties exchange: contracts, definitions, events and topics."""
