{{- $own := list . "web" -}}
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "registry.metadata" $own | nindent 2 }}
spec:
  replicas: {{ .Values.web.replicas }}
  strategy: {type: RollingUpdate, rollingUpdate: {maxUnavailable: 0, maxSurge: 100%}}
  selector:
    matchLabels:
      {{- include "registry.selector" $own | nindent 6 }}
  template:
    metadata:
      {{- include "registry.podMetadata" $own | nindent 6 }}
    spec:
      {{- include "registry.pod" $own | nindent 6 }}
      containers:
        - command: [integration-registry, serve]
          {{- include "registry.container" $own | nindent 10 }}
          ports:
            - {name: http, containerPort: 8000}
          # No probe depends on PostgreSQL once the settings are loaded: they are served while it is down.
          startupProbe:
            httpGet: {path: /healthz/live, port: http}
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 90
          readinessProbe:
            httpGet: {path: /healthz/settings, port: http}
            periodSeconds: 5
            timeoutSeconds: 5
          livenessProbe:
            tcpSocket: {port: http}
            timeoutSeconds: 5
            failureThreshold: 6
          lifecycle:
            # Keep answering until load balancers have removed this pod.
            preStop: {exec: {command: [sleep, "15"]}}
      terminationGracePeriodSeconds: 60
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              {{- include "registry.selector" $own | nindent 14 }}
