name: bidirectional
title: Calls one way, events back
summary: One system calls another and hears later, by events, what came of it.
record:
  overview: {type: bidirectional}
  parties: [{role: consumer}, {role: provider}]
  topology: {queue: '{slug}.events', dead_letter_queue: '{slug}.events.dlq'}
  contracts:
    - name: '{slug}-api'
      protocol: rest
      idempotent: true
      idempotency_header: Idempotency-Key
  topics:
    - {name: '{slug}.events', kind: topic}
