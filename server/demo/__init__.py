"""The services of the demo: those that `make run` keeps running, and those that `make demo-clients` adds."""
