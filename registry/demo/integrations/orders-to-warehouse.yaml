slug: orders-to-warehouse
name: Orders to warehouse
author: ann
owner: ann
tags: [events, peak-season]
state: active
revisions:
  - note: >-
      The warehouse reads order events itself instead of being called, so that picking goes on while the shop is down.
    reach: approved
    days_ago: 47.1

document:
  overview:
    project: Promise what we have
    type: asynchronous
    criticality: high
    purpose: >-
      Tell the warehouse what to pick, for which van, as soon as an order is confirmed, and to stop when it is cancelled.
    impact_if_down: >-
      Picking runs on what is known already, about 40 minutes. After that 60 pickers in two warehouses stand still and vans
      leave late.
  sla:
    rto: PT40M
    rpo: PT0S
    availability_percent: '99.9'
    latency_p99_ms: 5000
    error_rate_percent: '0.1'
    support_hours: 05:00–23:00 every day, on call at night
  parties:
    - role: consumer
      system: warehouse-control
      team: fulfilment
      contact: 'fulfilment@groenmarkt.example, #team-fulfilment'
    - role: provider
      system: order-service
      team: checkout
      contact: 'checkout@groenmarkt.example, #team-checkout'
  topology:
    consumer_service: WarehouseControl
    provider_service: OrderService
    queue: warehouse.orders
    dead_letter_queue: warehouse.orders.dead
    alert_system: PagerDuty
    provider_store: orders-db
    worker: OrderOutboxPublisher
  contracts:
    - name: warehouse-orders
      protocol: amqp
      consumer: warehouse-control
      provider: order-service
      idempotent: true
      authentication:
        type: basic
        header: SASL PLAIN over TLS
        rotation_period: P180D
        rotation_process: The platform team creates a second account, both sides move within a week, the first is closed.
      definition:
        exchange: orders
        exchange_type: topic
        routing_key: order.*
      policy:
        retry:
          max_retries: 5
          retry_on_network_errors: true
          strategy: exponential
          base_delay_ms: 1000
          multiplier: '3'
          max_delay_ms: 60000
          jitter: full
          attempt_timeout_ms: 30000
  events:
    - name: order.CONFIRMED
      type: example.groenmarkt.orders.order.confirmed.v1
      source: https://orders.groenmarkt.example/orders
      subject: the order's id
      published_by: order-service
      consumed_by: [warehouse-control]
      data_schema: |-
        {
          "$schema": "https://json-schema.org/draft/2020-12/schema",
          "type": "object",
          "required": ["entityId", "tenantId", "actorId", "deliverySlotId", "lines", "newState"],
          "properties": {
            "entityId": {"type": "string", "format": "uuid"},
            "tenantId": {"type": "string", "format": "uuid"},
            "actorId": {"type": "string", "format": "uuid"},
            "deliverySlotId": {"type": "string", "pattern": "^slot_[0-9a-z]{8}$"},
            "lines": {
              "type": "array",
              "minItems": 1,
              "items": {
                "type": "object",
                "required": ["articleId", "quantity"],
                "properties": {
                  "articleId": {"type": "string", "pattern": "^art_[0-9]{6}$"},
                  "quantity": {"type": "integer", "minimum": 1}
                }
              }
            },
            "previousState": {"type": ["string", "null"]},
            "newState": {"type": "string"}
          }
        }
      example: |-
        {
          "specversion": "1.0",
          "type": "example.groenmarkt.orders.order.confirmed.v1",
          "source": "https://orders.groenmarkt.example/orders",
          "id": "56e27d59-56cf-4c55-8e93-004b986f3c95",
          "time": "2026-11-02T09:14:31Z",
          "datacontenttype": "application/json",
          "subject": "b8ab03a8-b898-4c08-8e38-0049c06c8608",
          "data": {
            "entityId": "b8ab03a8-b898-4c08-8e38-0049c06c8608",
            "tenantId": "538453d7-5381-421b-827d-000ce812fddb",
            "actorId": "f519f70a-f506-4ca2-8eee-004d7071f322",
            "deliverySlotId": "slot_7tz0k2me",
            "lines": [
              {"articleId": "art_204417", "quantity": 2},
              {"articleId": "art_118020", "quantity": 1}
            ],
            "previousState": "placed",
            "newState": "confirmed"
          }
        }
    - name: order.CANCELLED
      type: example.groenmarkt.orders.order.cancelled.v1
      source: https://orders.groenmarkt.example/orders
      subject: the order's id
      published_by: order-service
      consumed_by: [warehouse-control]
      data_schema: |-
        {
          "$schema": "https://json-schema.org/draft/2020-12/schema",
          "type": "object",
          "required": ["entityId", "tenantId", "actorId", "reason", "newState"],
          "properties": {
            "entityId": {"type": "string", "format": "uuid"},
            "tenantId": {"type": "string", "format": "uuid"},
            "actorId": {"type": "string", "format": "uuid"},
            "reason": {"type": "string", "enum": ["customer", "payment_refused", "out_of_area"]},
            "previousState": {"type": ["string", "null"]},
            "newState": {"type": "string"}
          }
        }
      example: |-
        {
          "specversion": "1.0",
          "type": "example.groenmarkt.orders.order.cancelled.v1",
          "source": "https://orders.groenmarkt.example/orders",
          "id": "850d3e43-84f5-4f57-8221-005e088a5e17",
          "time": "2026-11-02T10:02:47Z",
          "datacontenttype": "application/json",
          "subject": "b8ab03a8-b898-4c08-8e38-0049c06c8608",
          "data": {
            "entityId": "b8ab03a8-b898-4c08-8e38-0049c06c8608",
            "tenantId": "538453d7-5381-421b-827d-000ce812fddb",
            "actorId": "2344b7f4-232c-4fa4-827c-005fe08d14a4",
            "reason": "customer",
            "previousState": "confirmed",
            "newState": "cancelled"
          }
        }
  topics:
    - name: warehouse.orders
      kind: queue
      broker: rabbit-main
      partitions: 1
      replication_factor: 3
      retention: P7D
      key: entityId
      producer: order-service
      consumer_groups: [warehouse-control.picking]
      dead_letter: warehouse.orders.dead
      retry: {max_retries: 5, strategy: exponential, base_delay_ms: 1000, multiplier: '3', max_delay_ms: 60000, jitter: full}
    - name: warehouse.orders.dead
      kind: queue
      broker: rabbit-main
      partitions: 1
      replication_factor: 3
      retention: P21D
      producer: warehouse-control
      consumer_groups: [dead-letter-desk]
  ordering:
    - topic: warehouse.orders
      guarantee: strict
      scope: entityId
      notes: >-
        A single active consumer reads the quorum queue, so events of one order arrive in the order they were published.
        A dead letter does not hold up the orders behind it: a redriven order.CANCELLED may arrive after picking began,
        and the picker is told on the handheld.
  deduplication:
    strategy: processed_events
    store: processed_events in warehouse-db
    window: P30D
    notes: >-
      The event id and the consumer group are inserted first, under a unique key, in the same transaction as the effect.
      A duplicate fails the insert, is logged as “Duplicate event skipped” and acknowledged. 30 days cover the topic's week
      and the three weeks a dead letter may wait.
  consistency:
    model: eventual
    max_lag_seconds: 60
    notes: A cancelled order may be picked for up to a minute; the tote is then put back.
  testing:
    environments:
      - name: local
        purpose: Development against a mocked order-service
        trigger: Manual
      - name: staging
        purpose: Full integration with the staging order-service
        trigger: Every merge to main
      - name: production
        purpose: Synthetic monitoring
        trigger: Every 5 minutes
    scenarios:
      - title: An order is confirmed
        kind: happy
        expected: A pick list exists within five seconds and names the right van.
        how_verified: Automated, in staging, on every merge
      - title: A confirmed order is cancelled before picking
        kind: happy
        expected: The pick list disappears from the handhelds within a minute.
        how_verified: Automated, in staging, on every merge
      - title: Provider returns 500
        kind: error
        expected: >-
          The handler's own database fails: the message is retried five times with growing waits, then becomes a dead letter
          and the alert is raised.
        how_verified: Fault proxy in staging, every night
      - title: Provider times out
        kind: error
        expected: Processing that takes longer than 30 s is given up and retried.
        how_verified: Fault proxy in staging, every night
      - title: Auth token expired
        kind: error
        expected: With a changed password the consumer reconnects with the second account; nothing is lost.
        how_verified: Automated, with a token of one second, on every merge
      - title: Rate limit exceeded
        kind: error
        expected: >-
          With 5,000 waiting messages the prefetch of 20 keeps memory flat; the queue is empty again within ten minutes.
        how_verified: Load test in staging, every Monday
      - title: Duplicate event consumed
        kind: error
        expected: The second delivery changes nothing and is logged as a duplicate.
        how_verified: Automated, in staging, on every merge
  monitoring:
    metrics:
      - name: integration_orders_warehouse_requests_total
        type: counter
      - name: integration_orders_warehouse_error_rate
        type: gauge
        condition: above
        threshold: '1'
        unit: '%'
        lasting: PT5M
        severity: high
      - name: integration_orders_warehouse_latency_p99_ms
        type: histogram
        condition: above
        threshold: '10000'
        unit: ms
        lasting: PT5M
        severity: medium
      - name: integration_orders_warehouse_dlq_depth
        type: gauge
        condition: above
        threshold: '0'
        unit: messages
        lasting: PT1M
        severity: medium
      - name: integration_orders_warehouse_consumer_lag
        type: gauge
        condition: above
        threshold: '500'
        unit: messages
        lasting: PT5M
        severity: high
    tracing:
      headers: [X-Request-ID, traceparent]
      sampling:
        - {environment: local, percent: '100'}
        - {environment: staging, percent: '100'}
        - {environment: production, percent: '10'}
      tool: Tempo
      dashboard_url: https://grafana.groenmarkt.example/d/orders-warehouse
    alert_routes:
      - condition: DLQ depth > 0
        channel: slack
        target: '#fulfilment-alerts'
        escalation: Investigate within 1 hour, in working hours
      - condition: Error rate > 1 %, or error budget
        channel: pagerduty
        target: fulfilment-on-call
        escalation: On-call engineer
      - condition: Consumer lag > 500
        channel: pagerduty
        target: fulfilment-on-call
        escalation: On-call engineer; the shift leader of the warehouse after 15 minutes
      - condition: Latency
        channel: slack
        target: '#fulfilment-alerts'
        escalation: Investigate within 1 hour, in working hours
