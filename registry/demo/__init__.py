"""The demo's company, Groenmarkt, a fictional online grocer: its data, and the code that loads it into the registry."""
