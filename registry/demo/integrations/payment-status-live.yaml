slug: payment-status-live
name: Live payment status
author: ann
owner: ann
tags: [pci, events]
state: proposed
revisions:
  - note: The shop is notified of a confirmed payment instead of polling every two seconds.
    reach: in_review
    days_ago: 0.7

document:
  overview:
    project: Checkout renewal
    type: bidirectional
    criticality: medium
    purpose: >-
      Tell the waiting customer within a second that the bank has confirmed the payment, without the shop asking for it
      again and again.
    impact_if_down: >-
      The checkout page falls back to asking every five seconds; customers wait a little longer, nobody loses an order.
  sla:
    rto: PT2H
    rpo: PT5M
    availability_percent: '99.5'
    latency_p99_ms: 1000
    error_rate_percent: '1'
    support_hours: 08:00–22:00 every day
  parties:
    - role: consumer
      system: web-shop
      team: checkout
      contact: 'checkout@groenmarkt.example, #team-checkout'
    - role: provider
      system: payment-service
      team: payments
      contact: 'payments@groenmarkt.example, #team-payments'
  topology:
    consumer_service: WebShop
    provider_service: PaymentService
    gateway: Edge gateway
    queue: payments.status
    dead_letter_queue: payments.status.dead
    alert_system: 'Slack #payments-alerts'
    provider_store: payments-db
    worker: PaymentStatusPublisher
  contracts:
    - name: payment-status-socket
      protocol: websocket
      consumer: web-shop
      provider: payment-service
      idempotent: true
      expected_requests_per_minute: 240
      authentication:
        type: bearer_jwt
        header: 'Authorization: Bearer <session token of the checkout>'
        rotation_period: P30D
        rotation_process: The signing key of the checkout changes monthly; both keys are published for 24 hours.
      base_urls:
        - {environment: local, url: 'http://localhost:8083/v1/status'}
        - {environment: staging, url: 'https://payments.staging.groenmarkt.example/v1/status'}
        - {environment: production, url: 'https://payments.groenmarkt.example/v1/status'}
      definition:
        frames:
          - name: watch-payment
            sent_by: consumer
            body_schema: |-
              {
                "$schema": "https://json-schema.org/draft/2020-12/schema",
                "type": "object",
                "required": ["type", "paymentId", "requestId"],
                "properties": {
                  "type": {"const": "watch-payment"},
                  "paymentId": {"type": "string", "pattern": "^pay_[a-z0-9]{12}$"},
                  "requestId": {"type": "string", "format": "uuid"}
                }
              }
            example: |-
              {
                "type": "watch-payment",
                "paymentId": "pay_93jd02mf7c1x",
                "requestId": "d4e59e41-d427-489d-8e8b-02e35c3ff2dd"
              }
          - name: payment-status
            sent_by: provider
            body_schema: |-
              {
                "$schema": "https://json-schema.org/draft/2020-12/schema",
                "type": "object",
                "required": ["type", "paymentId", "state", "at"],
                "properties": {
                  "type": {"const": "payment-status"},
                  "paymentId": {"type": "string", "pattern": "^pay_[a-z0-9]{12}$"},
                  "state": {"type": "string", "enum": ["pending_customer", "authorised", "refused", "expired"]},
                  "at": {"type": "string", "format": "date-time"}
                }
              }
            example: |-
              {
                "type": "payment-status",
                "paymentId": "pay_93jd02mf7c1x",
                "state": "authorised",
                "at": "2026-11-02T09:14:36Z"
              }
          - name: still-there
            sent_by: provider
            body_schema: |-
              {
                "$schema": "https://json-schema.org/draft/2020-12/schema",
                "type": "object",
                "required": ["type", "at"],
                "properties": {"type": {"const": "still-there"}, "at": {"type": "string", "format": "date-time"}}
              }
            example: '{"type": "still-there", "at": "2026-11-02T09:14:50Z"}'
      policy:
        retry:
          max_retries: 3
          retry_on_network_errors: true
          strategy: exponential
          base_delay_ms: 500
          multiplier: '2'
          max_delay_ms: 8000
          jitter: full
          attempt_timeout_ms: 5000
        circuit_breaker:
          failure_percent: 50
          window_seconds: 60
          minimum_calls: 40
          open_seconds: 30
          half_open_calls: 2
          alert_after_seconds: 30
        timeouts:
          connect_ms: 1000
          read_ms: 5000
          total_ms: 30000
  events:
    - name: payment.STATUS_CHANGED
      type: example.groenmarkt.payments.payment.status-changed.v1
      source: https://payments.groenmarkt.example/payments
      subject: the payment's id
      published_by: payment-service
      consumed_by: [web-shop]
      data_schema: |-
        {
          "$schema": "https://json-schema.org/draft/2020-12/schema",
          "type": "object",
          "required": ["entityId", "tenantId", "actorId", "amountCents", "newState"],
          "properties": {
            "entityId": {"type": "string", "format": "uuid"},
            "tenantId": {"type": "string", "format": "uuid"},
            "actorId": {"type": "string", "format": "uuid"},
            "amountCents": {"type": "integer", "minimum": 0},
            "previousState": {"type": ["string", "null"]},
            "newState": {"type": "string"}
          }
        }
      example: |-
        {
          "specversion": "1.0",
          "type": "example.groenmarkt.payments.payment.status-changed.v1",
          "source": "https://payments.groenmarkt.example/payments",
          "id": "b337ff2d-b31b-4259-85af-007078a57f99",
          "time": "2026-11-02T09:14:35Z",
          "datacontenttype": "application/json",
          "subject": "1500857c-14e4-420c-8554-006ea0a2c90c",
          "data": {
            "entityId": "1500857c-14e4-420c-8554-006ea0a2c90c",
            "tenantId": "538453d7-5381-421b-827d-000ce812fddb",
            "actorId": "516f78de-5152-42a6-860a-007250a83626",
            "amountCents": 8745,
            "previousState": "pending_customer",
            "newState": "authorised"
          }
        }
  topics:
    - name: payments.status
      kind: topic
      broker: kafka-main
      partitions: 6
      replication_factor: 3
      retention: P1D
      key: entityId
      producer: payment-service
      consumer_groups: [web-shop.checkout]
      dead_letter: payments.status.dead
    - name: payments.status.dead
      kind: topic
      broker: kafka-main
      partitions: 3
      replication_factor: 3
      retention: P7D
      producer: web-shop
      consumer_groups: [dead-letter-desk]
  ordering:
    - topic: payments.status
      guarantee: strict
      scope: entityId
      notes: Partitioned by the payment's id, so that “refused” never overtakes “authorised” of the same payment.
  deduplication:
    strategy: natural_key
    store: last state per payment in the shop's session store
    window: P10D
    notes: A status that is not newer than the one shown is dropped; no table is needed.
  consistency:
    model: eventual
    max_lag_seconds: 30
    notes: The order page always reads the payment itself before it says “thank you”.
  testing:
    pact:
      broker_url: https://pact.groenmarkt.example
      consumer: web-shop
      provider: payment-service
    environments:
      - name: local
        purpose: Development against a mocked payment-service
        trigger: Manual
      - name: staging
        purpose: Full integration with the staging payment-service
        trigger: Every merge to main
      - name: production
        purpose: Synthetic monitoring
        trigger: Every 5 minutes
    scenarios:
      - title: The bank confirms while the customer waits
        kind: happy
        expected: The page moves on within a second of the bank's answer.
        how_verified: Automated, in staging, on every merge
      - title: The customer closes the page and comes back
        kind: happy
        expected: A new watch gets the present state at once.
        how_verified: Automated, in staging, on every merge
      - title: Provider returns 500
        kind: error
        expected: >-
          The socket closes with 1011; after half of 40 attempts in a minute failed the page asks every five seconds instead.
        how_verified: Fault proxy in staging, every night
      - title: Provider times out
        kind: error
        expected: Without a still-there frame for 20 s the socket is opened again, with growing waits.
        how_verified: Fault proxy in staging, every night
      - title: Auth token expired
        kind: error
        expected: The socket closes with 4401; the shop fetches a new session token and connects once more.
        how_verified: Automated, with a token of one second, on every merge
      - title: Rate limit exceeded
        kind: error
        expected: The gateway closes with 4429; the page waits as long as the frame says.
        how_verified: Load test in staging, every Monday
      - title: Duplicate event consumed
        kind: error
        expected: A status shown already is dropped; the page does not flicker.
        how_verified: Automated, in staging, on every merge
  monitoring:
    metrics:
      - name: integration_payment_status_requests_total
        type: counter
      - name: integration_payment_status_error_rate
        type: gauge
        condition: above
        threshold: '5'
        unit: '%'
        lasting: PT5M
        severity: high
      - name: integration_payment_status_latency_p99_ms
        type: histogram
        condition: above
        threshold: '3000'
        unit: ms
        lasting: PT5M
        severity: medium
      - name: integration_payment_status_circuit_open
        type: gauge
        condition: equals
        threshold: '1'
        lasting: PT0S
        severity: critical
      - name: integration_payment_status_dlq_depth
        type: gauge
        condition: above
        threshold: '0'
        unit: messages
        lasting: PT1M
        severity: medium
      - name: integration_payment_status_consumer_lag
        type: gauge
        condition: above
        threshold: '200'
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
      dashboard_url: https://grafana.groenmarkt.example/d/payment-status
    alert_routes:
      - condition: Circuit breaker open
        channel: pagerduty
        target: payments-on-call
        escalation: On-call engineer at once; the team's lead after 15 minutes
      - condition: Circuit breaker open
        channel: slack
        target: '#payments-alerts'
        escalation: Read by the team; nobody is woken
      - condition: DLQ depth > 0
        channel: slack
        target: '#payments-alerts'
        escalation: Investigate within 1 hour, in working hours
      - condition: Error rate > 5 %, or error budget
        channel: pagerduty
        target: payments-on-call
        escalation: On-call engineer
      - condition: Latency or consumer lag
        channel: slack
        target: '#payments-alerts'
        escalation: Investigate within 1 hour, in working hours
