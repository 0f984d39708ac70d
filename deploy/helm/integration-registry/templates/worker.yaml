{{- $own := list . "worker" -}}
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "registry.metadata" $own | nindent 2 }}
spec:
  replicas: {{ .Values.worker.replicas }}
  strategy: {type: RollingUpdate}
  selector:
    matchLabels:
      {{- include "registry.selector" $own | nindent 6 }}
  template:
    metadata:
      {{- include "registry.podMetadata" $own | nindent 6 }}
    spec:
      {{- include "registry.pod" $own | nindent 6 }}
      containers:
        - command: [integration-registry, worker]
          {{- include "registry.container" $own | nindent 10 }}
          livenessProbe:
            exec:
              command: [sh, -c, "celery --app=server.celery inspect ping --destination celery@$HOSTNAME --timeout 10"]
            periodSeconds: 120
            timeoutSeconds: 60
            failureThreshold: 5
      # Time to finish collecting or sending messages.
      terminationGracePeriodSeconds: 180
