"""Consumers that are written with real libraries, for the scenario in `test_set_ups.py`.

Each takes the broker's address, a name for its queues or topics, and a folder. It publishes three orders such as `A-1`,
and then live orders such as `L-1`. A second process, with `SECOND` set, only consumes. The file `mode` in the folder
says whether billing is broken, hung or repaired; live orders hang too, but never fail. Billing prints `received A-1`,
and `billed A-1` when it has processed the order. Another consumer of the same orders prints `shipped A-1`.
Watermill and NestJS also print `bytes` and each body in hexadecimal.
"""
