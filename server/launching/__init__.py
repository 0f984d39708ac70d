"""Installs, starts and stops the servers and child processes of one machine."""
