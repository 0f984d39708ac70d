"""Whether signed alerts are loaded in Prometheus and routed in Alertmanager."""
