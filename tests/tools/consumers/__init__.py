"""Consumers that are written with real libraries, for the scenario in `test_set_ups.py`.

Each takes the broker's address, a name for its queues or topics, and a folder. It publishes three orders, which billing
consumes. The file `mode` in the folder says whether billing is broken, hung or repaired. Billing prints `billed A-1`
when it has processed an order, and another consumer of the same orders prints `shipped A-1`.
"""
