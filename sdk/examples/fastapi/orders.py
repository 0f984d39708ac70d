"""An order service that calls the payment service as the approved design says."""

import asyncio
import os
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from typing import Any

import httpx
from fastapi import APIRouter, FastAPI, HTTPException, Request
from integration_registry import NoSettings, Registry
from opentelemetry.instrumentation.fastapi import FastAPIInstrumentor
from opentelemetry.instrumentation.httpx import HTTPXClientInstrumentor
from opentelemetry.sdk.trace import TracerProvider
from opentelemetry.trace import set_tracer_provider

PAGE_TIMEOUT_S = 2
router = APIRouter()


def start() -> FastAPI:
    set_tracer_provider(TracerProvider())  # add your exporter here
    HTTPXClientInstrumentor().instrument()
    url, token = os.environ["REGISTRY_URL"], os.environ["REGISTRY_TOKEN"]
    app = create_app(Registry(url, token, cache_dir=os.environ.get("REGISTRY_CACHE_DIR")))
    FastAPIInstrumentor.instrument_app(app)
    return app


def create_app(registry: Registry) -> FastAPI:
    @asynccontextmanager
    async def connect(app: FastAPI) -> AsyncIterator[dict[str, Any]]:
        with registry:
            integration = registry.integration("orders-to-payments")
            async with integration.async_http("payments-api") as payments:
                yield {"integration": integration, "payments": payments}

    app = FastAPI(lifespan=connect)
    app.include_router(router)
    return app


@router.get("/orders/{order_id}")
async def show_order(order_id: int, request: Request) -> dict[str, Any]:
    try:
        async with asyncio.timeout(PAGE_TIMEOUT_S), asyncio.TaskGroup() as calls:
            payment = calls.create_task(read_json(request.state.payments, f"payments/{order_id}"))
            refunds = calls.create_task(read_json(request.state.payments, f"refunds/{order_id}"))
    except (ExceptionGroup, TimeoutError) as errors:
        raise HTTPException(503, "Payments are unavailable.") from errors
    return {"payment": payment.result(), "refunds": refunds.result()}


@router.post("/orders/{order_id}/payment", status_code=201)
async def pay_order(order_id: int, request: Request) -> Any:
    try:
        response = await request.state.payments.post("payments", json={"orderId": order_id})
        return response.raise_for_status().json()
    except httpx.HTTPError as error:
        raise HTTPException(503, "Payments are unavailable.") from error


@router.get("/health")
async def check_health(request: Request) -> dict[str, int]:
    try:
        return {"release": request.state.integration.settings.release}
    except NoSettings as error:
        raise HTTPException(503, "There are no settings yet.") from error


async def read_json(client: httpx.AsyncClient, path: str) -> Any:
    response = await client.get(path)
    return response.raise_for_status().json()
