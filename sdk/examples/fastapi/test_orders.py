import httpx
import respx
from fastapi.testclient import TestClient
from integration_registry import OfflineRegistry
from orders import create_app

ENDPOINT = "https://payments.example.com/v1"
CONTRACT = {"endpoint": ENDPOINT, "retry": {"max_retries": 1, "retry_on_statuses": [503], "delays_ms": [0]}}


def test_order_is_shown_after_a_retry(respx_mock: respx.MockRouter) -> None:
    respx_mock.get(f"{ENDPOINT}/payments/7").side_effect = [httpx.Response(503), httpx.Response(200, json={"id": 7})]
    respx_mock.get(f"{ENDPOINT}/refunds/7").respond(json=[])
    registry = OfflineRegistry({"orders-to-payments": {"contracts": {"payments-api": CONTRACT}}})
    with TestClient(create_app(registry)) as client:
        assert client.get("/orders/7").json() == {"payment": {"id": 7}, "refunds": []}
