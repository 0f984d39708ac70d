"""Teams, systems and environments."""
