# An answer for every placeholder of the Integration Design Document, on top of its fixed text. Numbers differ from
# the defaults, so that each is typed. Keys that are numbers are positions in a list.
overview:
  project: Checkout renewal
  criticality: critical
  purpose: Take the customer's money once, and only once, when an order is placed.
  impact_if_down: 'No one can pay: about 1,400 orders an hour are lost at peak.'
sla: {rto: PT15M, rpo: PT1M}
parties:
  0: {system: order-service, team: checkout, contact: checkout@example.com}
  1: {system: payment-service, team: payments, contact: payments@example.com}
topology: {consumer_service: OrderService, provider_service: PaymentService, provider_store: payments-db, worker: EventWorker, queue: payments.events, dead_letter_queue: payments.events.dlq}
contracts:
  0:
    name: payments-api
    consumer: order-service
    provider: payment-service
    authentication: {rotation_period: P60D, rotation_process: Announced by the platform team a week ahead., token_endpoint: 'https://auth.example.com/oauth2/token'}
    base_urls: {0: {url: 'https://payments.example.com/v1'}}
    operations:
      0:
        name: create-payment
        path: /payments
        request_example: '{"orderId": "ord_1", "amount": 1250}'
        responses: {0: {status: 201, body_example: '{"paymentId": "pay_1", "state": "reserved"}'}}
    policy:
      retry: {max_retries: 2, base_delay_ms: 250, attempt_timeout_ms: 1500}
      circuit_breaker: {failure_percent: 40, window_seconds: 30, open_seconds: 30, alert_after_seconds: 20}
      rate_limit: {requests_per_minute: 1200, burst_per_second: 40, daily_quota: 900000, shared_by_instances: false}
      timeouts: {connect_ms: 300, read_ms: 1200, total_ms: 8000}
  1:
    name: refunds-grpc
    consumer: order-service
    provider: payment-service
    definition: {proto: 'syntax = "proto3"; service Refunds { rpc Get (Refund) returns (Refund); } message Refund { string id = 1; }'}
events:
  0:
    name: payment.CAPTURED
    type: com.example.payments.captured.v1
    source: https://payments.example.com/payments
    subject: the payment's id
    published_by: payment-service
    consumed_by: [order-service, ledger]
    example: '{"specversion": "1.0", "id": "1", "type": "com.example.payments.captured.v1", "source": "https://payments.example.com/payments"}'
topics:
  0: {name: payments.events, partitions: 12, retention: P3D, producer: payment-service, consumer_groups: [order-workers], dead_letter: payments.events.dlq}
  1: {name: payments.events.dlq, partitions: 3, retention: P30D, producer: order-service, consumer_groups: [on-call]}
ordering:
  0: {topic: payments.events, guarantee: strict, scope: tenantId, notes: Kafka partition by tenantId}
  1: {topic: payments.events.dlq, guarantee: best_effort, scope: Global, notes: 'FIFO queue, no strict ordering'}
  2: {topic: payments.audit, guarantee: none, notes: Independent events}
deduplication: {window: P14D}
consistency: {max_lag_seconds: 60}
saga:
  orchestrator: order-service
  steps:
    0: {name: Reserve stock, service: stock-service, compensation: Release the stock, notes: A reservation ends after 30 minutes.}
    1: {name: Take payment, service: payment-service, compensation: Refund the payment, notes: Banks show it within five days.}
    2: {name: Confirm order, service: order-service}
testing:
  pact: {broker_url: 'https://pact.example.com'}
  scenarios:
    0: {title: A card payment succeeds, expected: The order is confirmed within two seconds.}
    1: {title: A payment is captured, expected: The order is marked as paid once.}
monitoring:
  metrics: {1: {threshold: '2'}, 2: {threshold: '800'}, 4: {threshold: '0'}, 5: {threshold: '500'}}
  tracing: {sampling: {1: {percent: '5'}}, tool: Tempo, dashboard_url: 'https://grafana.example.com/d/payments'}
  alert_routes: {0: {target: checkout}, 1: {target: '#checkout'}, 2: {target: '#checkout'}, 3: {target: checkout}}
