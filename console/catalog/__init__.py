"""Pages for systems, teams, environments, topics and events, and the map."""
