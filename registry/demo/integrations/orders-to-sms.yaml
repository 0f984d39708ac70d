slug: orders-to-sms
name: Orders to SMS
author: ben
owner: ben
tags: [legacy]
state: retired
reason: 'Switched off: customers get push messages from the app and mail.'
revisions:
  - note: Text messages on the day of delivery.
    reach: approved
    days_ago: 88
    justifications:
      chain-impatient contracts[text-messages].policy.timeouts.total_ms: >-
        Messages are sent by a job of their own, minutes after the order is stored. Nobody who calls orders waits for one.

document:
  overview:
    project: Customer messages
    type: synchronous
    criticality: low
    purpose: Send customers a text message on the morning of their delivery.
    impact_if_down: Customers look into the app or their mail instead.
  sla:
    rto: P1D
    rpo: PT1H
    availability_percent: '99'
    latency_p99_ms: 2000
    error_rate_percent: '2'
    support_hours: Monday to Friday, 09:00–18:00
  parties:
    - role: consumer
      system: order-service
      team: checkout
      contact: 'checkout@groenmarkt.example, #team-checkout'
    - role: provider
      system: notification-service
      team: customer
      contact: 'customer@groenmarkt.example, #team-customer'
  topology:
    consumer_service: OrderService
    provider_service: NotificationService
    gateway: Edge gateway
    alert_system: 'Slack #customer-alerts'
  contracts:
    - name: text-messages
      protocol: rest
      consumer: order-service
      provider: notification-service
      idempotent: true
      idempotency_header: Idempotency-Key
      expected_requests_per_minute: 60
      authentication:
        type: api_key
        header: 'X-API-Key: <key>'
        rotation_period: P180D
        rotation_process: Customer team issues a new key in the vault; the old one is closed after seven days.
      base_urls:
        - {environment: local, url: 'http://localhost:8097/v1'}
        - {environment: staging, url: 'https://notify.staging.groenmarkt.example/v1'}
        - {environment: production, url: 'https://notify.groenmarkt.example/v1'}
      operations:
        - name: send-text
          method: POST
          path: /texts
          summary: Send one text message to a customer.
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
              "required": ["customerId", "template", "metadata"],
              "properties": {
                "customerId": {"type": "string", "format": "uuid"},
                "template": {"type": "string", "enum": ["delivery_today", "delivery_late"]},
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
              "customerId": "e162c017-e141-455b-893d-0082e8c0a11b",
              "template": "delivery_today",
              "metadata": {"sourceSystem": "order-service", "timestamp": "2026-05-11T05:30:00Z"}
            }
          responses:
            - status: 201
              body_schema: |-
                {
                  "$schema": "https://json-schema.org/draft/2020-12/schema",
                  "type": "object",
                  "required": ["textId", "state", "requestId"],
                  "properties": {
                    "textId": {"type": "string", "pattern": "^txt_[0-9a-z]{8}$"},
                    "state": {"type": "string", "enum": ["accepted"]},
                    "requestId": {"type": "string", "format": "uuid"}
                  }
                }
              body_example: '{"textId": "txt_52kd8s0f", "state": "accepted", "requestId": "703cb089-6f1f-44c5-85a3-04541e5e9105"}'
      errors:
        - status: '400'
          code: VALIDATION_ERROR
          action: fix_request
          notes: Log the error; never retry. The consumer built a wrong request.
        - status: '401'
          code: UNAUTHORIZED
          action: alert_and_stop
          notes: 'The key was closed: alert engineering.'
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
          notes: 'Log and skip: it was done already.'
        - status: '422'
          code: BUSINESS_RULE
          action: escalate
          notes: 'The customer wants no texts: log and leave it.'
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
          max_retries: 2
          retry_on_statuses: [429, 500, 502, 503]
          retry_on_network_errors: true
          strategy: exponential
          base_delay_ms: 1000
          multiplier: '2'
          max_delay_ms: 5000
          jitter: full
          attempt_timeout_ms: 3000
        circuit_breaker:
          failure_percent: 50
          window_seconds: 60
          minimum_calls: 20
          open_seconds: 60
          half_open_calls: 1
          alert_after_seconds: 45
        rate_limit:
          requests_per_minute: 300
          requests_per_minute_action: reject_with_retry_after
          burst_per_second: 10
          burst_action: reject_immediately
          daily_quota: 100000
          daily_action: reject_and_contact_support
          shared_by_instances: true
          provider_requests_per_minute: 1000
        timeouts:
          connect_ms: 500
          read_ms: 2500
          total_ms: 13000
  consistency:
    model: eventual
    max_lag_seconds: 600
    notes: A text may arrive ten minutes late.
  testing:
    pact:
      broker_url: https://pact.groenmarkt.example
      consumer: order-service
      provider: notification-service
    environments:
      - name: local
        purpose: Development against a mocked notification-service
        trigger: Manual
      - name: staging
        purpose: Full integration with the staging notification-service
        trigger: Every merge to main
      - name: production
        purpose: Synthetic monitoring
        trigger: Every 5 minutes
    scenarios:
      - title: A delivery in the morning
        kind: happy
        expected: One text at 07:30.
        how_verified: Automated, in staging, on every merge
      - title: The customer wants no texts
        kind: happy
        expected: None is sent, and the order is not touched.
        how_verified: Automated, in staging, on every merge
      - title: Provider returns 500
        kind: error
        expected: The circuit breaker opens after its threshold; callers fail at once and the alert is raised.
        how_verified: Fault proxy in staging, every night
      - title: Provider times out
        kind: error
        expected: The retry policy kicks in; the call ends within its total timeout.
        how_verified: Fault proxy in staging, every night
      - title: Auth token expired
        kind: error
        expected: >-
          A closed key is refused with 401: nothing is retried, engineering is alerted and the new key is read from the
          vault.
        how_verified: Automated, with a token of one second, on every merge
      - title: Rate limit exceeded
        kind: error
        expected: '429 is handled: the caller waits as long as Retry-After says and loses nothing.'
        how_verified: Load test in staging, every Monday
      - title: Duplicate event consumed
        kind: error
        expected: The same Idempotency-Key twice sends one text.
        how_verified: Automated, in staging, on every merge
  monitoring:
    metrics:
      - name: integration_orders_sms_requests_total
        type: counter
      - name: integration_orders_sms_error_rate
        type: gauge
        condition: above
        threshold: '5'
        unit: '%'
        lasting: PT5M
        severity: high
      - name: integration_orders_sms_latency_p99_ms
        type: histogram
        condition: above
        threshold: '2400'
        unit: ms
        lasting: PT5M
        severity: medium
      - name: integration_orders_sms_circuit_open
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
        - {environment: production, percent: '1'}
      tool: Tempo
      dashboard_url: https://grafana.groenmarkt.example/d/orders-sms
    alert_routes:
      - condition: Circuit breaker open
        channel: pagerduty
        target: customer-on-call
        escalation: On-call engineer at once; the team's lead after 15 minutes
      - condition: Circuit breaker open
        channel: slack
        target: '#customer-alerts'
        escalation: Read by the team; nobody is woken
      - condition: Error rate > 5 %, or error budget
        channel: pagerduty
        target: customer-on-call
        escalation: On-call engineer
      - condition: Latency
        channel: slack
        target: '#customer-alerts'
        escalation: Investigate within 1 hour, in working hours
