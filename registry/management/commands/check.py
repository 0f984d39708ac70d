"""Django's command `check`. With --deploy, it also prints the self-check."""

from typing import Any

from django.core.management.commands import check

from registry.operations import self_check
from registry.operations.self_check import State


class Command(check.Command):
    """The self-check doesn't change the exit status: scripts run this command before they start the processes."""

    def handle(self, *app_labels: Any, **options: Any) -> None:
        try:
            super().handle(*app_labels, **options)
        finally:
            if options["deploy"] and not (options["tags"] or options["list_tags"] or app_labels):
                self._print_self_check()

    def _print_self_check(self) -> None:
        self.stdout.write("\nSelf-check:")
        states = []
        for name, results in self_check.run().items():
            for result in results:
                label = self_check.CHECKS[name].label
                self.stdout.write(f"  {result.state:<8} {label:<21} {result.text} {result.fix}".rstrip())
                states.append(result.state)
        problem_count = states.count(State.PROBLEM) + states.count(State.DOWN)
        self.stdout.write(
            f"Fine: {states.count(State.OK)}. Problems: {problem_count}. Unknown: {states.count(State.UNKNOWN)}."
        )
