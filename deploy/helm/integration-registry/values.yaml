# The chart uses your own PostgreSQL and Valkey. See docs/operate/containers.md.

image:
  # Required: where you pushed the image of the Dockerfile.
  repository: ""
  # Default: the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# Required: the host name that people and services use.
host: ""

# An existing Secret. Each key is a setting: SECRET_KEY, SIGNING_KEY, REDIS_URL, DATABASE_URL of the application role,
# and others such as EMAIL_URL, METRICS_TOKEN or OIDC_CLIENT_SECRET.
secret: registry
# An existing Secret with DATABASE_URL of the tables' owner. Only the migration job reads it.
ownerSecret: registry-owner

# Any other settings of docs/reference/settings.md, such as:
#   BROKER_NETWORKS: 10.1.0.0/16:5672
#   OIDC_ISSUER: https://id.example.com/realms/acme
#   OIDC_GROUPS: {payments-dev: ["role:architects", "team:payments"]}
settings: {}

# Each pod runs one front and WEB_PROCESSES web processes.
web:
  replicas: 2
  resources:
    requests: {cpu: 500m, memory: 768Mi}
    limits: {memory: 1536Mi}
worker:
  replicas: 1
  resources:
    requests: {cpu: 250m, memory: 768Mi}
    limits: {memory: 2Gi}
beat:
  resources:
    requests: {cpu: 20m, memory: 192Mi}
    limits: {memory: 512Mi}
migrate:
  resources:
    requests: {cpu: 250m, memory: 256Mi}
    limits: {memory: 1Gi}

ingress:
  enabled: false
  className: ""
  tlsSecret: registry-tls
  # Configure your controller not to buffer responses, and to wait at least 75 seconds for them.
  # It must accept request bodies of 25 MB, such as with nginx.ingress.kubernetes.io/proxy-body-size: 25m.
  annotations: {}

# An existing service account for all pods, such as one with a role for SQS. Default: that of the namespace.
serviceAccountName: ""

# For all pods, for example the folders BROKER_SECRETS and CHECK_SECRETS.
volumes: []
volumeMounts: []
podAnnotations: {}
nodeSelector: {}
tolerations: []
