"""Resets objects with locks, threads or connections in forked processes, since these belong to the parent process."""

import os
import weakref


class ForkAware:
    """An object that a forked process cannot share with its parent. Register it with `watch` after creating it."""

    def begin_anew(self) -> None:
        """Reset the object. Called in each forked process before any other code."""

    def go_on(self) -> None:
        """Resume work. Called after all objects were reset."""


_SHARED: "weakref.WeakSet[ForkAware]" = weakref.WeakSet()


def watch(shared: ForkAware) -> None:
    _SHARED.add(shared)


def _after_fork() -> None:
    shared = list(_SHARED)
    for instance in shared:
        instance.begin_anew()
    for instance in shared:
        instance.go_on()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_after_fork)
