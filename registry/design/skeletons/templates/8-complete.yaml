name: complete
title: The complete document
summary: REST and gRPC contracts, topics and alerts, with the standard rows of the Integration Design Document.
record:
  overview: {type: bidirectional}
  parties: [{role: consumer}, {role: provider}]
  topology: {gateway: API gateway, queue: '{slug}.events', dead_letter_queue: '{slug}.events.dlq', alert_system: PagerDuty}
  contracts:
    - name: '{slug}-api'
      protocol: rest
      idempotent: true
      idempotency_header: Idempotency-Key
      authentication: {type: bearer_jwt, header: 'Authorization: Bearer <token>'}
      operations:
        - method: POST
          headers:
            - {name: Content-Type, value: application/json}
            - {name: Accept, value: application/json}
            - {name: X-Request-ID, value: A UUID for each request}
            - {name: Idempotency-Key, value: The same for all attempts of a call, required: true}
          responses: [{status: 200}]
    - {name: '{slug}-grpc', protocol: grpc, idempotent: true}
  topics:
    - {name: '{slug}.events', kind: topic}
  monitoring:
    alert_routes:
      - {condition: Circuit breaker open, channel: pagerduty, escalation: On-call engineer}
      - {condition: Circuit breaker open, channel: slack}
      - {condition: DLQ depth above the threshold, channel: slack, escalation: Investigate within 1 hour}
      - {condition: Error rate above the threshold, channel: pagerduty, escalation: On-call engineer}
