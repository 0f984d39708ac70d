"""What the SDK has to know about uWSGI and gevent. Neither is imported unless the program runs in it."""

import importlib
import os
import ssl
import sys
import threading
from collections.abc import Callable
from typing import Any


def is_loading_in_uwsgi_master() -> bool:
    """The master forks without Python's global lock. If a thread holds that lock just then, the worker hangs."""
    if threading.current_thread() is not threading.main_thread():
        return False
    get_master_id = getattr(sys.modules.get("uwsgi"), "masterpid", None)
    return get_master_id is not None and get_master_id() == os.getpid()


def run_after_uwsgi_forks(callback: Callable[[], None]) -> None:
    uwsgi: Any = sys.modules.get("uwsgi")
    if uwsgi is None:
        return
    earlier_hook = getattr(uwsgi, "post_fork_hook", None)

    def run_hooks() -> None:
        callback()
        if earlier_hook:
            earlier_hook()

    uwsgi.post_fork_hook = run_hooks


def run_after_pending_patch(callback: Callable[[], None]) -> None:
    """Run the callback now, or after the patch that a gevent worker of gunicorn is about to apply.

    A greenlet that waits for a lock from before the patch stops all others.
    """
    if "gunicorn.workers.ggevent" not in sys.modules or _is_patched("threading"):
        callback()
        return
    events = importlib.import_module("gevent.events")

    def handle_event(event: object) -> None:
        if isinstance(event, events.GeventDidPatchAllEvent):
            callback()

    events.subscribers.append(handle_event)


def adapt_to_gevent(context: ssl.SSLContext) -> None:
    """Patch a context that is older than gevent's patch. Its sockets would stop all greenlets while they wait."""
    if _is_patched("ssl") and type(context) is ssl.SSLContext.__base__:
        context.__class__ = ssl.SSLContext


def _is_patched(module: str) -> bool:
    monkey = sys.modules.get("gevent.monkey")
    return monkey is not None and bool(monkey.is_module_patched(module))
