# The services that `make run` keeps running, and the past that they continue.

# `per_minute` is the average of one instance in production. Every contract is played over HTTP, whatever its protocol.
services:
  - system: order-service
    instances: {production: 2, belgium: 1, staging: 1}
    calls:
      - {integration: orders-to-payments, contract: payments-api, per_minute: 60, median_ms: 120, failure_share: 0.0001}
      - {integration: orders-to-stock, contract: stock-grpc, per_minute: 30, median_ms: 20, failure_share: 0.00008}
  - system: loyalty-service
    instances: {production: 1, staging: 1}
    calls:
      - {integration: orders-to-loyalty, contract: order-points, per_minute: 12, median_ms: 210, failure_share: 0.002}
  - system: warehouse-control
    instances: {production: 1, staging: 1}
    calls:
      - {integration: orders-to-warehouse, contract: warehouse-orders, per_minute: 20, median_ms: 340, failure_share: 0.0003}
  - system: customer-app
    instances: {production: 1, staging: 1}
    calls:
      - {integration: vans-to-app, contract: van-stream, per_minute: 30, median_ms: 60, failure_share: 0.001}
  - system: ledger
    instances: {production: 1, staging: 1}
    fetches_files_of: payments-to-ledger
  - system: price-engine
    instances: {production: 1}
    fetches_files_of: supplier-price-files

# The calls of an instance in each environment, relative to production.
load: {production: 1, belgium: 0.3, staging: 0.2}

# Past incidents in production. `slowdown` multiplies the latency.
incidents:
  - {integration: orders-to-payments, hours_ago: 292, minutes: 14, failure_share: 0.6, slowdown: 8, opens_breakers: true, alert: The circuit breaker of payments-api is open}
  - {integration: orders-to-payments, hours_ago: 15, minutes: 20, failure_share: 0.012, slowdown: 2.5}
  - {integration: orders-to-stock, hours_ago: 0.8, minutes: 30, failure_share: 0.01, slowdown: 4, alert: The p99 latency of stock-grpc is above 250 ms}
  - {integration: orders-to-loyalty, hours_ago: 51, minutes: 36, failure_share: 0.3, slowdown: 3, alert: The error rate of order-points is above 5 %}
  - {integration: vans-to-app, hours_ago: 130, minutes: 90, failure_share: 0.08, slowdown: 5}
  - {integration: orders-to-warehouse, hours_ago: 460, minutes: 45, failure_share: 0.05, slowdown: 4}

# Calls in production by services without an SDK. Only Prometheus knows of them. Each `host` may occur once.
plain_calls:
  - {client: customer-app, host: price-engine.shop.svc.cluster.local, per_minute: 240, median_ms: 300, failure_share: 0.002}
  - {client: web-shop, host: delivery-planner.shop.svc.cluster.local, per_minute: 300, median_ms: 35, failure_share: 0.001}
  - {client: delivery-planner, host: api.routes.example, per_minute: 120, median_ms: 180, failure_share: 0.004}
  - {client: customer-app, host: stock.groenmarkt.example, per_minute: 45, median_ms: 25, failure_share: 0}
  - {client: order-service, host: notification-service.shop.svc.cluster.local, per_minute: 12, median_ms: 90, failure_share: 0}
