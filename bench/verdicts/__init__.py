"""How often the verdict on a change agrees with other tools."""
