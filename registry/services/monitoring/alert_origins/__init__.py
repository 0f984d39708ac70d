"""Which environment an alert is about, if its label may have been overwritten."""
