name: events
title: Events
summary: One system publishes what happened; others read it when they are ready.
record:
  overview: {type: asynchronous}
  parties: [{role: consumer}, {role: provider}]
  topics:
    - {name: '{slug}.events', kind: topic, retention: P7D, dead_letter: '{slug}.events.dlq'}
  ordering:
    - {topic: '{slug}.events', guarantee: best_effort}
