"""Connects the Python SDK to the suite's line protocol. Use it as an example for harnesses in other languages."""

import asyncio
import json
import logging
import sqlite3
import sys
import time
import warnings
from datetime import timedelta
from pathlib import Path
from typing import Any

import httpx
from integration_registry import (
    BearerToken,
    CircuitOpen,
    LimitReached,
    NoSettings,
    Registry,
    __version__,
    forget,
    process_once,
    schema,
    tracing,
)

CAN = [
    "public_keys",
    "credentials",
    "context",
    "events",
    "forget",
    "clock",
    "proxy",
    "tls",
    "files",
    "listeners",
    "problems",
    "resolved",
    "rollouts",
    "redirects",
]


class Harness:
    """Controls one SDK at a time."""

    def __init__(self) -> None:
        self.registry: Registry | None = None
        self.integration: Any = None
        self.client: Any = None
        self.face = "sync"
        self.skipped_s = 0.0
        self.changes: list[tuple[int | None, int]] = []
        self.loop = asyncio.new_event_loop()
        self.database = sqlite3.connect(":memory:")
        self.database.execute(schema())
        self.database.commit()

    def start(self, asked: dict[str, Any]) -> dict[str, Any]:
        self.stop({})
        self.face = asked.get("face", "sync")
        files = asked.get("tls")
        tls = {"verify": files["certificate"], "cert": (files["certificate"], files["key"])} if files else {}
        try:
            self.registry = Registry(
                asked["url"],
                Path(asked["token_file"]) if "token_file" in asked else asked["token"],
                cache_dir=asked["cache_dir"],
                bootstrap_dir=asked.get("bootstrap_dir"),
                instance=asked["instance"],
                public_keys=asked.get("public_keys"),
                proxy=asked.get("registry_proxy"),
                clock=(lambda: self.skipped_s) if asked.get("clock") else time.monotonic,
                **tls,
            )
        except (ValueError, RuntimeWarning) as problem:
            return {"invalid": str(problem)}
        self.integration = self.registry.integration(asked["integration"], wait_s=asked.get("wait_s", 2.0))
        self.changes = []
        self.integration.on_change(lambda old, new: 1 / 0)
        self.integration.on_change(lambda old, new: self.changes.append((old and old.release, new.release)))
        tokens = iter(asked.get("credentials", ()))
        credentials = BearerToken(lambda: next(tokens)) if "credentials" in asked else None
        make = self.integration.async_http if self.face == "async" else self.integration.http
        options: dict[str, Any] = {"proxy": asked.get("provider_proxy"), **tls}
        if "redirects" in asked:
            options["follow_redirects"] = asked["redirects"] == "follow"
        self.client = make("payments-api", credentials=credentials, **options)
        return {}

    def skip(self, asked: dict[str, Any]) -> dict[str, Any]:
        assert self.registry
        self.skipped_s += asked["seconds"]
        self.registry.turn()
        return {}

    def stop(self, asked: dict[str, Any]) -> dict[str, Any]:
        if self.client is not None:
            self.loop.run_until_complete(self.client.aclose()) if self.face == "async" else self.client.close()
        if self.registry is not None:
            self.registry.close()
        self.registry = self.client = None
        return {}

    def call(self, asked: dict[str, Any]) -> dict[str, Any]:
        context = asked.get("context", {})
        try:
            with tracing(request_id=context.get("request_id"), traceparent=context.get("traceparent")):
                response = self.sent(asked)
        except CircuitOpen:
            return {"error": "circuit_open"}
        except (LimitReached, TimeoutError):
            return {"error": "limit_reached"}
        except httpx.TooManyRedirects:
            return {"error": "redirect"}
        except httpx.TimeoutException:
            return {"error": "timeout"}
        except httpx.TransportError:
            return {"error": "network"}
        except NoSettings as problem:
            return {"error": "no_settings", "message": str(problem)}
        return {"status": response.status_code, "body": response.text}

    def sent(self, asked: dict[str, Any]) -> httpx.Response:
        made = self.client.request(asked["method"], asked["path"], headers=asked.get("headers"))
        response: httpx.Response = self.loop.run_until_complete(made) if self.face == "async" else made
        return response

    def state(self, asked: dict[str, Any]) -> dict[str, Any]:
        told = self.integration.report()
        breakers = {name: each["state"] for name, each in told["breakers"].items()}
        return {"release": told["release"], "changes": self.changes, "breakers": breakers}

    def resolved(self, asked: dict[str, Any]) -> dict[str, Any]:
        self.integration.resolved(asked["attempt"])
        return {}

    def process(self, asked: dict[str, Any]) -> dict[str, Any]:
        def effect(cursor: Any) -> None:
            if asked.get("fail"):
                raise RuntimeError("asked to fail")
            if asked.get("roll_back"):
                self.database.rollback()

        if "window_s" in asked:
            forget(self.database, timedelta(seconds=asked["window_s"]))
        try:
            return {
                "result": process_once(
                    self.database, asked["event_id"], asked["group"], effect, source=asked.get("source")
                )
            }
        except RuntimeError:
            return {"result": "failed"}


def main() -> None:
    logging.disable()
    warnings.simplefilter("error", RuntimeWarning)  # the SDK only warns of an unusable address or token
    harness = Harness()
    print(json.dumps({"sdk": f"Python {__version__}", "can": CAN}), flush=True)
    for line in sys.stdin:
        asked = json.loads(line)
        try:
            answer = {"ok": getattr(harness, asked["do"])(asked)}
        except Exception as problem:
            answer = {"failed": repr(problem)}
        print(json.dumps(answer), flush=True)


if __name__ == "__main__":
    main()
