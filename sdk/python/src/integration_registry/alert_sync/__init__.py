"""The command `sync-alerts`, which keeps the registry's rules and routes loaded in Prometheus and Alertmanager."""
