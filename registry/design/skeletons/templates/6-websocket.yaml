name: websocket
title: WebSocket
summary: A connection stays open; either side sends frames as things happen.
record:
  overview: {type: bidirectional}
  parties: [{role: consumer}, {role: provider}]
  contracts:
    - name: '{slug}-socket'
      protocol: websocket
      idempotent: true
