name: complete
title: The complete document
summary: REST and gRPC contracts, topics and alerts, with the standard rows of the Integration Design Document.
record:
  overview: {type: bidirectional}
  parties: [{role: consumer}, {role: provider}]
  topology: {alert_system: PagerDuty}
  contracts:
    - name: '{slug}-api'
      protocol: rest
      idempotent: true
      idempotency_header: X-Idempotency-Key
      authentication: {type: bearer_jwt, header: 'Authorization: Bearer <token>'}
    - {name: '{slug}-grpc', protocol: grpc, idempotent: true}
  topics:
    - {name: '{slug}.events', kind: topic, retention: P7D, dead_letter: '{slug}.events.dlq'}
  ordering:
    - {topic: '{slug}.events', guarantee: best_effort}
