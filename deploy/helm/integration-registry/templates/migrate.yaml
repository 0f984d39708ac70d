{{- $own := list . "migrate" -}}
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "registry.metadata" $own | nindent 2 }}
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation
spec:
  backoffLimit: 2
  template:
    metadata:
      {{- include "registry.podMetadata" $own | nindent 6 }}
    spec:
      {{- include "registry.pod" $own | nindent 6 }}
      restartPolicy: Never
      containers:
        - command: [integration-registry, migrate]
          {{- include "registry.container" $own | nindent 10 }}
            - name: DATABASE_URL
              valueFrom: {secretKeyRef: {name: {{ quote .Values.ownerSecret }}, key: DATABASE_URL}}
            - name: APP_DATABASE_URL
              valueFrom: {secretKeyRef: {name: {{ quote .Values.secret }}, key: DATABASE_URL}}
