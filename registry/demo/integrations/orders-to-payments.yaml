slug: orders-to-payments
name: Orders to payments
author: ann
owner: ann
tags: [pci, peak-season]
state: active
revisions:
  - note: 'First version: reserve and capture card payments over the new payments API.'
    reach: approved
    days_ago: 66.1
    justifications:
      chain-retries contracts[payments-api].policy.retry.max_retries: >-
        The planner asks orders for a weight, which no payment is needed for. Refunds will go through here, so the next
        version retries once less.
      chain-impatient contracts[payments-api].policy.timeouts.total_ms: >-
        The planner waits 5.5 seconds for the weight of an order, which is read from the order's own tables: no payment
        is made, asked for or waited for while it is answered.
  - note: >-
      Refunds come through the same API. Fewer and shorter retries after the last outage, when retries tripled the
      load on payments.
    reach: approved
    days_ago: 9.2
    justifications:
      chain-impatient contracts[payments-api].policy.timeouts.total_ms: >-
        As before: the planner waits for the weight of an order, and no payment is waited for while that is answered.
    changes:
      contracts[payments-api].operations[refund-payment]:
        name: refund-payment
        method: POST
        path: /payments/{paymentId}/refunds
        summary: Give back all or part of a captured amount.
        headers:
          - {name: Authorization, value: Bearer <access token>, required: true}
          - {name: Content-Type, value: application/json, required: true}
          - {name: Accept, value: application/json, required: false}
          - {name: X-Request-ID, value: 'a UUID, one per request; echoed in the answer', required: true}
          - {name: Idempotency-Key, value: the order's id and the operation; the same on every retry, required: true}
        request_schema: |-
          {
            "$schema": "https://json-schema.org/draft/2020-12/schema",
            "type": "object",
            "required": ["amountCents", "currency", "reason", "metadata"],
            "properties": {
              "amountCents": {"type": "integer", "minimum": 1},
              "currency": {"type": "string", "enum": ["EUR"]},
              "reason": {
                "type": "string",
                "enum": ["missing_item", "damaged_item", "late_delivery", "order_cancelled"]
              },
              "metadata": {
                "type": "object",
                "required": ["sourceSystem", "timestamp"],
                "properties": {
                  "sourceSystem": {"type": "string"},
                  "timestamp": {"type": "string", "format": "date-time"}
                }
              }
            }
          }
        request_example: |-
          {
            "amountCents": 349,
            "currency": "EUR",
            "reason": "missing_item",
            "metadata": {"sourceSystem": "order-service", "timestamp": "2026-11-02T16:20:11Z"}
          }
        responses:
          - status: 201
            body_schema: |-
              {
                "$schema": "https://json-schema.org/draft/2020-12/schema",
                "type": "object",
                "required": ["refundId", "state", "requestId"],
                "properties": {
                  "refundId": {"type": "string", "pattern": "^rf_[a-z0-9]{12}$"},
                  "state": {"type": "string", "enum": ["accepted"]},
                  "requestId": {"type": "string", "format": "uuid"}
                }
              }
            body_example: |-
              {
                "refundId": "rf_4n8s2k1q0z7d",
                "state": "accepted",
                "requestId": "3564d607-34d1-4d8b-8e8d-023d6b4bc54b"
              }
      contracts[payments-api].policy.retry.max_retries: 2
      contracts[payments-api].policy.retry.delays_ms: [250, 750]
      contracts[payments-api].policy.timeouts.total_ms: 7500
      contracts[payments-api].policy.circuit_breaker.failure_percent: 40
      contracts[payments-api].policy.circuit_breaker.open_seconds: 45
      contracts[payments-api].policy.rate_limit.requests_per_minute: 900
      contracts[payments-api].policy.rate_limit.provider_requests_per_minute: 3000
      testing.scenarios[An item is missing from the delivery]:
        title: An item is missing from the delivery
        kind: happy
        expected: The price of the item is refunded once and the order page shows it within a minute.
        how_verified: Automated, in staging, on every merge
      overview.impact_if_down: >-
        Nobody can pay: at the Sunday evening peak about 1,400 orders an hour are lost, roughly € 98,000. Refunds wait and
        are made up later.

document:
  overview:
    project: Checkout renewal
    type: synchronous
    criticality: critical
    purpose: >-
      Take the customer's money once, and only once. Reserve the amount when an order is placed. After delivery, charge
      for what was delivered.
    impact_if_down: 'Nobody can pay: at the Sunday evening peak about 1,400 orders an hour are lost, roughly € 98,000.'
  sla:
    rto: PT15M
    rpo: PT0S
    availability_percent: '99.95'
    latency_p99_ms: 800
    error_rate_percent: '0.5'
    support_hours: 24×7, on call
  parties:
    - role: consumer
      system: order-service
      team: checkout
      contact: 'checkout@groenmarkt.example, #team-checkout'
    - role: provider
      system: payment-service
      team: payments
      contact: 'payments@groenmarkt.example, #team-payments'
  topology:
    consumer_service: OrderService
    provider_service: PaymentService
    gateway: Edge gateway
    alert_system: PagerDuty
    provider_store: payments-db
  contracts:
    - name: payments-api
      protocol: rest
      classification: personal
      consumer: order-service
      provider: payment-service
      idempotent: true
      idempotency_header: Idempotency-Key
      expected_requests_per_minute: 120
      authentication:
        type: oauth2_client_credentials
        header: 'Authorization: Bearer <access token>'
        scopes: [payments.write, payments.read, refunds.write]
        token_endpoint: https://auth.groenmarkt.example/oauth2/token
        rotation_period: P90D
        rotation_process: >-
          The platform team announces the date a week ahead in #platform-changes. Old and new client secret are both valid
          for 24 hours.
      base_urls:
        - {environment: local, url: 'http://localhost:8083/v1'}
        - {environment: staging, url: 'https://payments.staging.groenmarkt.example/v1'}
        - {environment: production, url: 'https://payments.groenmarkt.example/v1'}
        - {environment: belgium, url: 'https://payments.be.groenmarkt.example/v1'}
      operations:
        - name: create-payment
          method: POST
          path: /payments
          summary: Reserve the amount on the customer's card or account.
          headers:
            - {name: Authorization, value: Bearer <access token>, required: true}
            - {name: Content-Type, value: application/json, required: true}
            - {name: Accept, value: application/json, required: false}
            - {name: X-Request-ID, value: 'a UUID, one per request; echoed in the answer', required: true}
            - {name: Idempotency-Key, value: the order's id and the operation; the same on every retry, required: true}
          request_schema: |-
            {
              "$schema": "https://json-schema.org/draft/2020-12/schema",
              "type": "object",
              "required": ["orderId", "amountCents", "currency", "method", "metadata"],
              "properties": {
                "orderId": {"type": "string", "pattern": "^ord_[a-z0-9]{10}$"},
                "amountCents": {"type": "integer", "minimum": 1},
                "currency": {"type": "string", "enum": ["EUR"]},
                "method": {"type": "string", "enum": ["card", "ideal", "bancontact"]},
                "metadata": {
                  "type": "object",
                  "required": ["sourceSystem", "timestamp"],
                  "properties": {
                    "sourceSystem": {"type": "string"},
                    "timestamp": {"type": "string", "format": "date-time"}
                  }
                }
              }
            }
          request_example: |-
            {
              "orderId": "ord_7h2k9d0q4m",
              "amountCents": 8745,
              "currency": "EUR",
              "method": "ideal",
              "metadata": {"sourceSystem": "order-service", "timestamp": "2026-11-02T09:14:31Z"}
            }
          responses:
            - status: 201
              body_schema: |-
                {
                  "$schema": "https://json-schema.org/draft/2020-12/schema",
                  "type": "object",
                  "required": ["paymentId", "state", "requestId"],
                  "properties": {
                    "paymentId": {"type": "string", "pattern": "^pay_[a-z0-9]{12}$"},
                    "state": {"type": "string", "enum": ["authorised", "pending_customer"]},
                    "requestId": {"type": "string", "format": "uuid"}
                  }
                }
              body_example: |-
                {
                  "paymentId": "pay_93jd02mf7c1x",
                  "state": "authorised",
                  "requestId": "073a151d-06ab-4a89-8aff-022afb30a3c9"
                }
        - name: capture-payment
          method: POST
          path: /payments/{paymentId}/captures
          summary: Take the amount of what was delivered, at most what was reserved.
          headers:
            - {name: Authorization, value: Bearer <access token>, required: true}
            - {name: Content-Type, value: application/json, required: true}
            - {name: Accept, value: application/json, required: false}
            - {name: X-Request-ID, value: 'a UUID, one per request; echoed in the answer', required: true}
            - {name: Idempotency-Key, value: the order's id and the operation; the same on every retry, required: true}
          request_schema: |-
            {
              "$schema": "https://json-schema.org/draft/2020-12/schema",
              "type": "object",
              "required": ["amountCents", "currency", "metadata"],
              "properties": {
                "amountCents": {"type": "integer", "minimum": 0},
                "currency": {"type": "string", "enum": ["EUR"]},
                "metadata": {
                  "type": "object",
                  "required": ["sourceSystem", "timestamp"],
                  "properties": {
                    "sourceSystem": {"type": "string"},
                    "timestamp": {"type": "string", "format": "date-time"}
                  }
                }
              }
            }
          request_example: |-
            {
              "amountCents": 8396,
              "currency": "EUR",
              "metadata": {"sourceSystem": "order-service", "timestamp": "2026-11-03T17:42:05Z"}
            }
          responses:
            - status: 200
              body_schema: |-
                {
                  "$schema": "https://json-schema.org/draft/2020-12/schema",
                  "type": "object",
                  "required": ["paymentId", "state", "capturedCents", "requestId"],
                  "properties": {
                    "paymentId": {"type": "string", "pattern": "^pay_[a-z0-9]{12}$"},
                    "state": {"type": "string", "enum": ["captured"]},
                    "capturedCents": {"type": "integer", "minimum": 0},
                    "requestId": {"type": "string", "format": "uuid"}
                  }
                }
              body_example: |-
                {
                  "paymentId": "pay_93jd02mf7c1x",
                  "state": "captured",
                  "capturedCents": 8396,
                  "requestId": "a5718ece-a4e2-4ad6-8b5a-022cd3335a56"
                }
        - name: get-payment
          method: GET
          path: /payments/{paymentId}
          summary: Read where a payment stands.
          headers:
            - {name: Authorization, value: Bearer <access token>, required: true}
            - {name: Accept, value: application/json, required: false}
            - {name: X-Request-ID, value: 'a UUID, one per request; echoed in the answer', required: true}
          responses:
            - status: 200
              body_schema: |-
                {
                  "$schema": "https://json-schema.org/draft/2020-12/schema",
                  "type": "object",
                  "required": ["paymentId", "state", "amountCents", "requestId"],
                  "properties": {
                    "paymentId": {"type": "string", "pattern": "^pay_[a-z0-9]{12}$"},
                    "state": {
                      "type": "string",
                      "enum": ["pending_customer", "authorised", "captured", "voided", "refused"]
                    },
                    "amountCents": {"type": "integer", "minimum": 0},
                    "requestId": {"type": "string", "format": "uuid"}
                  }
                }
              body_example: |-
                {
                  "paymentId": "pay_93jd02mf7c1x",
                  "state": "captured",
                  "amountCents": 8396,
                  "requestId": "43a9087f-4319-4b23-8bb5-022eab3610e3"
                }
        - name: void-payment
          method: DELETE
          path: /payments/{paymentId}
          summary: Release a reservation that will not be captured.
          headers:
            - {name: Authorization, value: Bearer <access token>, required: true}
            - {name: Accept, value: application/json, required: false}
            - {name: X-Request-ID, value: 'a UUID, one per request; echoed in the answer', required: true}
            - {name: Idempotency-Key, value: the order's id and the operation; the same on every retry, required: true}
          responses:
            - status: 200
              body_schema: |-
                {
                  "$schema": "https://json-schema.org/draft/2020-12/schema",
                  "type": "object",
                  "required": ["paymentId", "state", "requestId"],
                  "properties": {
                    "paymentId": {"type": "string", "pattern": "^pay_[a-z0-9]{12}$"},
                    "state": {"type": "string", "enum": ["voided"]},
                    "requestId": {"type": "string", "format": "uuid"}
                  }
                }
              body_example: |-
                {
                  "paymentId": "pay_93jd02mf7c1x",
                  "state": "voided",
                  "requestId": "e1e08230-e150-4b70-8c10-02308338c770"
                }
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
          notes: Log and check the id; never retry.
        - status: '409'
          code: CONFLICT
          action: skip_as_duplicate
          notes: 'Paid already under this key: read the payment and go on.'
        - status: '422'
          code: BUSINESS_RULE
          action: escalate
          notes: The bank refused. Show the customer another way to pay; never retry.
        - status: '429'
          code: RATE_LIMITED
          action: back_off_retry_after
          notes: Wait as long as Retry-After says.
        - status: '500'
          code: INTERNAL_ERROR
          action: retry_with_backoff
          notes: Retry with exponential back-off.
        - status: 502/503
          code: UNAVAILABLE
          action: fail_fast
          notes: Retried while the breaker is closed; fails at once while it is open.
      policy:
        retry:
          max_retries: 3
          retry_on_statuses: [429, 500, 502, 503]
          retry_on_network_errors: true
          strategy: explicit
          delays_ms: [200, 400, 800]
          jitter: full
          attempt_timeout_ms: 2000
        circuit_breaker:
          failure_percent: 50
          window_seconds: 30
          minimum_calls: 20
          open_seconds: 30
          half_open_calls: 1
          alert_after_seconds: 20
        rate_limit:
          requests_per_minute: 600
          requests_per_minute_action: reject_with_retry_after
          burst_per_second: 20
          burst_action: reject_immediately
          daily_quota: 500000
          daily_action: reject_and_contact_support
          shared_by_instances: false
          provider_requests_per_minute: 2400
        timeouts:
          connect_ms: 500
          read_ms: 2000
          total_ms: 10000
        environments:
          - environment: staging
            circuit_breaker:
              minimum_calls: 5
              open_seconds: 20
            rate_limit:
              requests_per_minute: 300
              burst_per_second: 10
              daily_quota: 100000
              provider_requests_per_minute: 1200
          - environment: local
            circuit_breaker:
              minimum_calls: 5
              open_seconds: 20
  notes:
    - title: From basket to payment
      section: topology
      text: |-
        The amount is **reserved** at checkout, and **captured** when the van leaves. Weighed goods can lower it.

        ```mermaid
        sequenceDiagram
          participant Orders
          participant Payments
          Orders->>Payments: Reserve the estimated amount
          Payments-->>Orders: Reserved for seven days
          Orders->>Payments: Capture the weighed amount
        ```
  consistency:
    model: strong
    max_lag_seconds: 0
    notes: >-
      The order is confirmed only after the payment answered. While a bank asks the customer to confirm, the order page
      shows “waiting for your bank”.
  testing:
    pact:
      broker_url: https://pact.groenmarkt.example
      consumer: order-service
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
      - title: An order is placed and paid with iDEAL
        kind: happy
        expected: The amount is reserved once, the order is confirmed, the answer carries the payment's id.
        how_verified: Automated, in staging, on every merge
      - title: Fewer items are delivered than ordered
        kind: happy
        expected: The lower amount is captured and the rest of the reservation is released.
        how_verified: Automated, in staging, on every merge
      - title: Provider returns 500
        kind: error
        expected: >-
          After 40 % of at least 20 calls in 30 s failed, the breaker opens; checkout says “please try again in a minute”
          and keeps the basket.
        how_verified: Fault proxy in staging, every night
      - title: Provider times out
        kind: error
        expected: The retry policy kicks in; the call ends within its total timeout.
        how_verified: Fault proxy in staging, every night
      - title: Auth token expired
        kind: error
        expected: One refresh, one more try, and the call goes through; the retry count is untouched.
        how_verified: Automated, with a token of one second, on every merge
      - title: Rate limit exceeded
        kind: error
        expected: '429 is handled: the caller waits as long as Retry-After says and loses nothing.'
        how_verified: Load test in staging, every Monday
      - title: Duplicate event consumed
        kind: error
        expected: The same Idempotency-Key sent twice makes one payment; the second answer is that of the first.
        how_verified: Automated, in staging, on every merge
  monitoring:
    metrics:
      - name: integration_orders_payments_requests_total
        type: counter
      - name: integration_orders_payments_error_rate
        type: gauge
        condition: above
        threshold: '2'
        unit: '%'
        lasting: PT5M
        severity: high
      - name: integration_orders_payments_latency_p99_ms
        type: histogram
        condition: above
        threshold: '1200'
        unit: ms
        lasting: PT5M
        severity: medium
      - name: integration_orders_payments_circuit_open
        type: gauge
        condition: equals
        threshold: '1'
        lasting: PT0S
        severity: critical
    tracing:
      headers: [X-Request-ID, traceparent]
      sampling:
        - {environment: local, percent: '100'}
        - {environment: staging, percent: '100'}
        - {environment: production, percent: '25'}
      tool: Tempo
      dashboard_url: https://grafana.groenmarkt.example/d/orders-payments
    alert_routes:
      - condition: Circuit breaker open
        channel: pagerduty
        target: checkout-on-call
        escalation: On-call engineer at once; the team's lead after 15 minutes
        alerts: [integration_orders_payments_circuit_open]
      - condition: Circuit breaker open
        channel: slack
        target: '#checkout-alerts'
        escalation: Read by the team; nobody is woken
        alerts: [integration_orders_payments_circuit_open]
      - condition: Error rate > 2 %, or error budget
        channel: pagerduty
        target: checkout-on-call
        escalation: On-call engineer
        alerts: [integration_orders_payments_error_rate, error_budget_1h, error_budget_6h]
      - condition: Error rate > 2 %, or error budget
        channel: slack
        target: '#payments-alerts'
        escalation: The payments on-call engineer looks within 15 minutes
        alerts: [integration_orders_payments_error_rate, error_budget_1h, error_budget_6h, error_budget_3d]
      - condition: Slow calls, or a failed check
        channel: slack
        target: '#checkout-alerts'
        escalation: Read by the team; nobody is woken
        alerts: [integration_orders_payments_latency_p99_ms, synthetic_check]
