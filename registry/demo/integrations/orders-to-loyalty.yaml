slug: orders-to-loyalty
name: Orders to loyalty
author: ben
owner: ben
tags: [loyalty, events]
state: active
revisions:
  - note: Points are given when an order is delivered, no longer when it is placed.
    reach: approved
    days_ago: 38.3
    justifications:
      deduplication-window-short deduplication.window: >-
        Points are booked under the order's number, which is unique in loyalty-db. A dead letter redriven after five days
        is refused there, so keeping event ids longer would only cost space.

document:
  overview:
    project: Green points
    type: asynchronous
    criticality: low
    purpose: >-
      Give customers their points once their order is at the door, and take them back when something is returned.
    impact_if_down: Points appear later. Customer care gets a handful of questions a day.
  sla:
    rto: P1D
    rpo: PT1H
    availability_percent: '99'
    latency_p99_ms: 60000
    error_rate_percent: '1'
    support_hours: Monday to Friday, 09:00–18:00
  parties:
    - role: consumer
      system: loyalty-service
      team: customer
      contact: 'customer@groenmarkt.example, #team-customer'
    - role: provider
      system: order-service
      team: checkout
      contact: 'checkout@groenmarkt.example, #team-checkout'
  topology:
    consumer_service: LoyaltyService
    provider_service: OrderService
    queue: orders.delivered
    dead_letter_queue: orders.delivered.dead
    alert_system: 'Slack #customer-alerts'
    provider_store: orders-db
    worker: OrderOutboxPublisher
  contracts:
    - name: order-points
      protocol: rest
      classification: personal
      consumer: loyalty-service
      provider: order-service
      idempotent: true
      idempotency_header: Idempotency-Key
      expected_requests_per_minute: 60
      authentication:
        type: oauth2_client_credentials
        header: 'Authorization: Bearer <access token>'
        scopes: [orders.points.write]
        token_endpoint: https://auth.groenmarkt.example/oauth2/token
        rotation_period: P90D
        rotation_process: >-
          The platform team announces the date a week ahead in #platform-changes. Old and new client secret are both valid
          for 24 hours.
      base_urls:
        - {environment: local, url: 'http://localhost:8082/v1'}
        - {environment: staging, url: 'https://orders.staging.groenmarkt.example/v1'}
        - {environment: production, url: 'https://orders.groenmarkt.example/v1'}
      operations:
        - name: note-points
          method: PUT
          path: /orders/{orderId}/points
          summary: Note on the order how many points it gave, so that the app and customer care see them beside it.
          headers:
            - {name: Authorization, value: Bearer <access token>, required: true}
            - {name: Content-Type, value: application/json, required: true}
            - {name: Accept, value: application/json, required: false}
            - {name: X-Request-ID, value: 'a UUID, one per request; echoed in the answer', required: true}
            - {name: Idempotency-Key, value: the event's id; the same on every retry, required: true}
          request_schema: |-
            {
              "$schema": "https://json-schema.org/draft/2020-12/schema",
              "type": "object",
              "required": ["points"],
              "properties": {
                "points": {"type": "integer", "minimum": 0},
                "note": {"type": "string", "maxLength": 200}
              }
            }
          request_example: |-
            {"points": 83, "note": "One for every euro"}
          responses:
            - status: 200
              body_schema: |-
                {
                  "$schema": "https://json-schema.org/draft/2020-12/schema",
                  "type": "object",
                  "required": ["points", "requestId"],
                  "properties": {
                    "points": {"type": "integer", "minimum": 0},
                    "requestId": {"type": "string", "format": "uuid"}
                  }
                }
              body_example: |-
                {"points": 83, "requestId": "a2912765-a1a3-46b1-8217-039bbd4f41f1"}
      errors:
        - status: '400'
          code: VALIDATION_ERROR
          action: fix_request
          notes: Log the error; never retry. The consumer built a wrong request.
        - status: '401'
          code: UNAUTHORIZED
          action: refresh_credentials_and_retry_once
          notes: Fetch a new token and try once; a second 401 is an incident.
        - status: '403'
          code: FORBIDDEN
          action: alert_and_stop
          notes: 'Alert engineering: a scope is missing.'
        - status: '404'
          code: NOT_FOUND
          action: check_resource
          notes: Log and check the order's id; never retry.
        - status: '409'
          code: CONFLICT
          action: skip_as_duplicate
          notes: 'Noted already for this order: nothing is left to do.'
        - status: '422'
          code: BUSINESS_RULE
          action: escalate
          notes: The order does not take it. Customer care looks at it; never retry.
        - status: '429'
          code: RATE_LIMITED
          action: fail_fast
          notes: Fails at once; the stream delivers the event again, a minute later.
        - status: '500'
          code: INTERNAL_ERROR
          action: fail_fast
          notes: The consumer does not repeat it; the stream delivers the event again.
        - status: 502/503
          code: UNAVAILABLE
          action: fail_fast
          notes: Fails at once; the stream delivers the event again, and not before the breaker is closed.
      policy:
        retry:
          max_retries: 0
          attempt_timeout_ms: 20000
        circuit_breaker:
          failure_percent: 50
          window_seconds: 60
          minimum_calls: 10
          open_seconds: 30
          half_open_calls: 1
          alert_after_seconds: 20
        rate_limit:
          requests_per_minute: 240
          requests_per_minute_action: reject_with_retry_after
        timeouts:
          connect_ms: 500
          read_ms: 15000
          total_ms: 60000
  events:
    - name: order.DELIVERED
      type: example.groenmarkt.orders.order.delivered.v1
      source: https://orders.groenmarkt.example/orders
      subject: the order's id
      published_by: order-service
      consumed_by: [loyalty-service]
      data_schema: |-
        {
          "$schema": "https://json-schema.org/draft/2020-12/schema",
          "type": "object",
          "required": ["entityId", "tenantId", "actorId", "customerId", "totalCents", "newState"],
          "properties": {
            "entityId": {"type": "string", "format": "uuid"},
            "tenantId": {"type": "string", "format": "uuid"},
            "actorId": {"type": "string", "format": "uuid"},
            "customerId": {"type": "string", "format": "uuid"},
            "totalCents": {"type": "integer", "minimum": 0},
            "previousState": {"type": ["string", "null"]},
            "newState": {"type": "string"}
          }
        }
      example: |-
        {
          "specversion": "1.0",
          "type": "example.groenmarkt.orders.order.delivered.v1",
          "source": "https://orders.groenmarkt.example/orders",
          "id": "e162c017-e141-455b-893d-0082e8c0a11b",
          "time": "2026-11-03T17:42:05Z",
          "datacontenttype": "application/json",
          "subject": "432b4666-430a-450e-88e2-008110bdea8e",
          "data": {
            "entityId": "432b4666-430a-450e-88e2-008110bdea8e",
            "tenantId": "538453d7-5381-421b-827d-000ce812fddb",
            "actorId": "7f9a39c8-7f78-45a8-8998-0084c0c357a8",
            "customerId": "e162c017-e141-455b-893d-0082e8c0a11b",
            "totalCents": 8396,
            "previousState": "on_the_way",
            "newState": "delivered"
          }
        }
    - name: order.RETURNED
      type: example.groenmarkt.orders.order.returned.v1
      source: https://orders.groenmarkt.example/orders
      subject: the order's id
      published_by: order-service
      consumed_by: [loyalty-service]
      data_schema: |-
        {
          "$schema": "https://json-schema.org/draft/2020-12/schema",
          "type": "object",
          "required": ["entityId", "tenantId", "actorId", "customerId", "returnedCents", "newState"],
          "properties": {
            "entityId": {"type": "string", "format": "uuid"},
            "tenantId": {"type": "string", "format": "uuid"},
            "actorId": {"type": "string", "format": "uuid"},
            "customerId": {"type": "string", "format": "uuid"},
            "returnedCents": {"type": "integer", "minimum": 1},
            "previousState": {"type": ["string", "null"]},
            "newState": {"type": "string"}
          }
        }
      example: |-
        {
          "specversion": "1.0",
          "type": "example.groenmarkt.orders.order.returned.v1",
          "source": "https://orders.groenmarkt.example/orders",
          "id": "0f8d8101-0f67-485d-8ccb-009558dbc29d",
          "time": "2026-11-04T08:11:52Z",
          "datacontenttype": "application/json",
          "subject": "432b4666-430a-450e-88e2-008110bdea8e",
          "data": {
            "entityId": "432b4666-430a-450e-88e2-008110bdea8e",
            "tenantId": "538453d7-5381-421b-827d-000ce812fddb",
            "actorId": "adc4fab2-ad9e-48aa-8d26-009730de792a",
            "customerId": "e162c017-e141-455b-893d-0082e8c0a11b",
            "returnedCents": 349,
            "previousState": "delivered",
            "newState": "partly_returned"
          }
        }
  topics:
    - name: orders.delivered
      kind: topic
      broker: streams-main
      partitions: 1
      replication_factor: 3
      retention: P7D
      key: customerId
      producer: order-service
      consumer_groups: [loyalty-service.points]
      dead_letter: orders.delivered.dead
      retry: {max_retries: 2, strategy: explicit, delays_ms: [100, 200]}
    - name: orders.delivered.dead
      kind: topic
      broker: streams-main
      partitions: 1
      replication_factor: 3
      retention: P21D
      producer: loyalty-service
      consumer_groups: [dead-letter-desk]
  ordering:
    - topic: orders.delivered
      guarantee: best_effort
      scope: customerId
      notes: One stream, read in order. A redriven dead letter is overtaken; points add up either way.
  deduplication:
    strategy: processed_events
    store: processed_events in loyalty-db
    window: P5D
    notes: The event id is inserted first, under a unique key, in the same transaction as the points.
  consistency:
    model: eventual
    max_lag_seconds: 900
    notes: The app says “points appear within a quarter of an hour”.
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
      - title: An order is delivered
        kind: happy
        expected: One point for every euro, rounded down, within a quarter of an hour.
        how_verified: Automated, in staging, on every merge
      - title: Something is returned
        kind: happy
        expected: Its points are taken back; the balance never goes below zero.
        how_verified: Automated, in staging, on every merge
      - title: Provider returns 500
        kind: error
        expected: >-
          Loyalty's own database fails: the consumer stops, lag grows, nothing is lost; the alert is raised after ten minutes.
        how_verified: Fault proxy in staging, every night
      - title: Provider times out
        kind: error
        expected: A transaction that takes longer than ten seconds is rolled back and tried again.
        how_verified: Fault proxy in staging, every night
      - title: Auth token expired
        kind: error
        expected: The broker session is renewed with the new certificate.
        how_verified: Automated, with a token of one second, on every merge
      - title: Rate limit exceeded
        kind: error
        expected: After a standstill the consumer reads 200 events a second and catches up within an hour.
        how_verified: Load test in staging, every Monday
      - title: Duplicate event consumed
        kind: error
        expected: The second delivery changes nothing and is logged as a duplicate.
        how_verified: Automated, in staging, on every merge
  monitoring:
    metrics:
      - name: integration_orders_loyalty_requests_total
        type: counter
      - name: integration_orders_loyalty_error_rate
        type: gauge
        condition: above
        threshold: '5'
        unit: '%'
        lasting: PT5M
        severity: high
      - name: integration_orders_loyalty_dlq_depth
        type: gauge
        condition: above
        threshold: '0'
        unit: messages
        lasting: PT1M
        severity: high
      - name: integration_orders_loyalty_consumer_lag
        type: gauge
        condition: above
        threshold: '5000'
        unit: messages
        lasting: PT5M
        severity: high
    tracing:
      headers: [X-Request-ID, traceparent]
      sampling:
        - {environment: local, percent: '100'}
        - {environment: staging, percent: '100'}
        - {environment: production, percent: '1'}
      tool: Tempo
      dashboard_url: https://grafana.groenmarkt.example/d/orders-loyalty
    alert_routes:
      - condition: DLQ depth > 0
        channel: slack
        target: '#customer-alerts'
        escalation: Investigate within 1 hour, in working hours
      - condition: Error rate > 5 %, or error budget
        channel: pagerduty
        target: customer-on-call
        escalation: On-call engineer
      - condition: Consumer lag
        channel: slack
        target: '#customer-alerts'
        escalation: Investigate within 1 hour, in working hours
