name: files
title: Files
summary: One system puts files somewhere; the other fetches them.
record:
  overview: {type: file_based}
  parties: [{role: consumer}, {role: provider}]
  contracts:
    - name: '{slug}-files'
      protocol: file
      idempotent: true
