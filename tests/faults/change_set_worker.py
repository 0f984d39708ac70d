"""For each number in its input, starts a worker for change sets that gets SIGKILL after so many SQL statements."""

import itertools
import os
import signal
import sys

import django


def work(last_statement):
    from django.db import connection

    from registry.change_sets import runs

    numbers = itertools.count(1)

    def execute_and_die(execute, *arguments):
        outcome = execute(*arguments)
        if next(numbers) == last_statement:
            os.kill(os.getpid(), signal.SIGKILL)
        return outcome

    with connection.execute_wrapper(execute_and_die):
        runs.continue_all()


if __name__ == "__main__":
    django.setup()
    import registry.change_sets.runs  # noqa: F401 - loaded once for all workers

    for line in sys.stdin:
        if os.fork() == 0:
            work(int(line))
            os._exit(0)
        print(os.waitstatus_to_exitcode(os.wait()[1]), flush=True)
