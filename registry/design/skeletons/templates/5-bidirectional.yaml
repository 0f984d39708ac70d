name: bidirectional
title: Calls one way, events back
summary: One system calls another and hears later, by events, what came of it.
record:
  overview: {type: bidirectional}
  parties: [{role: consumer}, {role: provider}]
  contracts:
    - name: '{slug}-api'
      protocol: rest
      idempotent: true
      idempotency_header: Idempotency-Key
  topics:
    - {name: '{slug}.events', kind: topic, retention: P7D, dead_letter: '{slug}.events.dlq'}
  ordering:
    - {topic: '{slug}.events', guarantee: best_effort}
