name: files
title: Files on a schedule
summary: One system puts files somewhere; the other fetches them.
record:
  overview: {type: file_based}
  parties: [{role: consumer}, {role: provider}]
  contracts:
    - name: '{slug}-files'
      protocol: file
      idempotent: true
  deduplication:
    strategy: natural_key
    notes: A file is known by its name and its SHA-256; one that came before is not read again.
