"""Shows text as it is: highlighted, and with its invisible characters made visible."""
