groups:
  - name: registry
    rules:
      - alert: RegistryDown
        expr: up{job="registry"} == 0
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "The registry does not answer. Services keep the settings they have."}
      - alert: RegistryWorkerIsAway
        expr: registry_worker_silent_seconds > 60
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "No worker was heard of for a minute: notifications, webhooks and redrives wait. Look at the worker and beat."}
      - alert: RegistryOutboxWaits
        expr: registry_outbox_oldest_seconds > 120
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "A message has waited more than two minutes. Look at the worker and beat."}
      - alert: RegistryOutboxFails
        expr: registry_outbox_failing > 0
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "Messages failed ten times or more. Problems shows the last error."}
      - alert: RegistryWebhookWaits
        expr: registry_deliveries_oldest_seconds{channel="webhook"} > 3600
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "A webhook has not accepted an event for an hour. Problems names it."}
      - alert: RegistryDeliveryWasGivenUp
        expr: registry_deliveries_given_up > 0
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "An e-mail or a webhook event was refused or given up. Problems says which."}
      - alert: RegistryDatabaseIsDown
        expr: registry_database_up == 0
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "PostgreSQL does not answer. Pages and the API fail; services keep their settings."}
      - alert: RegistryBackupIsOverdue
        expr: registry_backup_overdue_seconds > 7200
        for: 30m
        labels: {severity: warning}
        annotations: {summary: "No backup was written in the time that BACKUP_EVERY_HOURS states."}
      - alert: RegistryTokenExpires
        expr: registry_token_expiry_seconds < 7 * 86400
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "A token that is in use expires within a week. Rotate it, or revoke it if it was replaced."}
      - alert: RegistrySettingsAreOld
        expr: registry_front_snapshot_age_seconds > 60
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "Settings are served as they were last read: the front has not reached the database for a minute."}
      - alert: RegistryLedgerDoesNotAddUp
        expr: registry_ledger_imbalance != 0
        for: 2m
        labels: {severity: critical}
        annotations: {summary: "Dead letters were lost or made up. The worker's log names the source; stop redrives and look."}
      - alert: RegistryLedgerIsNotChecked
        expr: registry_ledger_checked_seconds > 300
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "The ledger of dead letters was not checked for five minutes. Look at the worker and beat."}
      - alert: RegistryDeadLettersAreNotRead
        expr: registry_dead_letter_source_up == 0
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "A source of dead letters cannot be read. Its page says why."}
