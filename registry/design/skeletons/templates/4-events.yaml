name: events
title: Events
summary: One system publishes what happened; others read it when they are ready.
record:
  overview: {type: asynchronous}
  parties: [{role: consumer}, {role: provider}]
  topology: {queue: '{slug}.events', dead_letter_queue: '{slug}.events.dlq'}
  topics:
    - {name: '{slug}.events', kind: topic}
