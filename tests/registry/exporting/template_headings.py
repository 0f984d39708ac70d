"""The template and its headings."""

from typing import Any

HEADINGS = [
    "# Integration Design Document",
    "## Document History",
    "## 1. Integration Overview & Context",
    "## 2. Integration Topology Diagram",
    "## 3. Service Contracts",
    "### 3.1 Integration: payments-api",
    "#### Authentication",
    "#### Request Contract: create-payment",
    "#### Error Handling",
    "#### Retry Policy",
    "#### Circuit Breaker Configuration",
    "#### Rate Limiting",
    "#### Timeout Configuration",
    "## 4. Event-Driven Integrations",
    "### 4.1 Event Schemas (CloudEvents 1.0)",
    "#### Event: order.PLACED",
    "### 4.2 Topics / Queues",
    "### 4.3 Ordering Guarantees",
    "### 4.4 Idempotency Strategy",
    "## 5. Data Consistency Patterns",
    "### 5.1 Consistency Model",
    "### 5.2 Saga Pattern",
    "## 6. Integration Testing Strategy",
    "### 6.1 Contract Testing (Pact)",
    "### 6.2 Integration Test Environments",
    "### 6.3 Test Scenarios",
    "## 7. Monitoring & Alerting",
    "### 7.1 Key Metrics",
    "### 7.2 Distributed Tracing",
    "### 7.3 Alert Routing",
    "## Approval",
]
SEED: dict[str, Any] = {
    "contracts": [{"name": "payments-api", "operations": [{"name": "create-payment"}]}],
    "events": [{"name": "order.PLACED"}],
    "saga": {"steps": [{"name": "Reserve"}]},
}
