"""Labels that both the queries for telemetry and the code that reads their answers must know."""

PORT_LABELS = {"server_address": "server_port", "net_peer_name": "net_peer_port"}
"""For each label with a host's name, the label with its port."""
SHARED_JOBS = "kubernetes-(pods|service-endpoints)(-slow)?"
"""The jobs of all pods that are scraped by annotation."""
