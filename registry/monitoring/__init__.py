"""How integrations are doing: the history of their calls, outages, alerts and checks."""
