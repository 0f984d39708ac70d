# A deployment on one host. Secrets are files in deploy/secrets (see docs/operate/containers.md), and never part of this
# file. To try the registry, use compose.try.yml instead.
# TLS is terminated by a proxy in front of `front`. The proxy has to set X-Forwarded-For and X-Forwarded-Proto.

x-service: &service
  restart: unless-stopped
  logging: {driver: json-file, options: {max-size: 10m, max-file: "5"}}
  mem_limit: 512m
  pids_limit: 1024

# Handed on if they are set in the shell or in .env. `python -m server.references` writes this list.
x-settings: &settings
  RETIRED_PUBLIC_KEYS:
  FRONT_DATABASE_URL:
  DATABASE_POOL_SIZE:
  BACKUP_EVERY_HOURS:
  HTTPS:
  HTTPS_REDIRECT:
  HSTS_SECONDS:
  HSTS_SUBDOMAINS:
  HSTS_PRELOAD:
  EMAIL_URL:
  EMAIL_FROM:
  OIDC_ISSUER:
  OIDC_CLIENT_ID:
  OIDC_CLIENT_SECRET:
  OIDC_NAME:
  OIDC_SCOPES:
  OIDC_GROUPS_CLAIM:
  OIDC_GROUPS:
  OIDC_DOMAINS:
  OIDC_ONLY:
  OIDC_CLIENT_AUTH:
  OIDC_SIGN_WITH:
  OIDC_SIGN_OUT:
  API_REQUESTS_PER_MINUTE:
  REMIND_AFTER_DAYS:
  NOTICE_RETENTION_DAYS:
  REPORT_EVERY_SECONDS:
  OUTGOING_PROXY:
  OUTGOING_NO_PROXY:
  OUTGOING_PROXY_DOMAINS:
  OUTGOING_CA:
  WEBHOOK_NETWORKS:
  SOURCE_NETWORKS:
  TELEMETRY_NETWORKS:
  CHECK_NETWORKS:
  CHECK_SECRETS:
  AWS_ENDPOINT_URL_S3:
  BROKER_NETWORKS:
  BROKER_SECRETS:
  REDRIVE_LEASE_SECONDS:
  PROMETHEUS_URL:
  PROMETHEUS_TOKEN:
  METRICS_OPEN:
  OTEL_EXPORTER_OTLP_ENDPOINT:
  LOG_LEVEL:
  WEB_PROCESSES:
  WEB_THREADS:
  WORKER_PROCESSES:

x-registry: &registry
  <<: *service
  # Only `migrate` builds the image: builds of one tag that run at the same time can fail.
  image: integration-registry:latest
  pull_policy: never
  init: true
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  # Also for variables with names of your own, such as BROKER_ORDERS.
  env_file: [{path: .env, required: false}]
  environment: &environment
    <<: *settings
    PORT: "8000"
    MODE: production
    DATABASE_URL_FILE: /run/secrets/app_database_url
    REDIS_URL: redis://valkey:6379/0
    SECRET_KEY_FILE: /run/secrets/secret_key
    SIGNING_KEY_FILE: /run/secrets/signing_key
    METRICS_TOKEN_FILE: /run/secrets/metrics_token
    ALLOWED_HOSTS: ${ALLOWED_HOSTS:?see docs/operate/containers.md. To try the registry, run docker compose -f compose.try.yml up --build},front,127.0.0.1
    CSRF_TRUSTED_ORIGINS: ${CSRF_TRUSTED_ORIGINS:-${PUBLIC_URL}}
    PUBLIC_URL: ${PUBLIC_URL:?see docs/operate/containers.md. To try the registry, run docker compose -f compose.try.yml up --build}
    BEHIND_PROXY: ${BEHIND_PROXY:-1}
    WEB_SOCKET: /run/registry/web.sock
    PROMETHEUS_URL: ${PROMETHEUS_URL-http://prometheus:9090}
  secrets: [app_database_url, secret_key, signing_key, metrics_token, oidc]
  volumes:
    - state:/var/lib/registry
    - sockets:/run/registry
    - ./deploy/secrets/brokers:/run/secrets/brokers:ro
    - ./deploy/secrets/checks:/run/secrets/checks:ro

services:
  postgres:
    image: postgres:18
    <<: *service
    environment:
      POSTGRES_USER: registry
      POSTGRES_DB: registry
      POSTGRES_PASSWORD_FILE: /run/secrets/postgres_password
    secrets: [postgres_password]
    volumes: ["postgres:/var/lib/postgresql"]
    networks: [inside]
    mem_limit: ${POSTGRES_MEMORY:-2g}
    shm_size: 256mb
    stop_grace_period: 1m
    healthcheck:
      # Over TCP, because the server that initialises the database only listens on its socket, and then stops.
      test: ["CMD", "pg_isready", "-q", "-h", "127.0.0.1", "-U", "registry", "-d", "registry"]
      interval: 5s
      timeout: 3s
      retries: 10
      start_period: 2m

  valkey:
    image: valkey/valkey:9
    <<: *service
    # It saves nothing, because it refuses tasks when saving fails. The file name keeps it from loading an old dump.
    command: ["valkey-server", "--save", "", "--dbfilename", "none.rdb", "--maxmemory", "256mb", "--maxmemory-policy", "noeviction"]
    volumes: ["valkey:/data"]
    networks: [inside]
    healthcheck:
      test: ["CMD", "valkey-cli", "ping"]
      interval: 5s
      timeout: 3s
      retries: 10

  migrate:
    <<: *registry
    build: .
    restart: "no"
    # Connects as the owner of the tables. The other services use a role that can't change signatures or the audit log.
    command: [integration-registry, migrate]
    mem_limit: 1g
    volumes: ["state:/var/lib/registry", "backups:/backups"]
    healthcheck: {disable: true}
    environment:
      <<: *environment
      DATABASE_URL_FILE: /run/secrets/database_url
      APP_DATABASE_URL_FILE: /run/secrets/app_database_url
    secrets: [database_url, app_database_url, secret_key, signing_key, metrics_token, oidc]
    # Also runs the operator's commands, such as `sendtestemail`.
    networks: [inside, outside]
    depends_on:
      postgres: {condition: service_healthy}
      valkey: {condition: service_healthy}

  web:
    <<: *registry
    command: [integration-registry, web]
    mem_limit: ${WEB_MEMORY:-2g}
    # Has no port, because the front connects over a shared socket. Runs WEB_PROCESSES processes.
    networks: [inside, outside]
    stop_grace_period: 30s
    healthcheck:
      test: ["CMD", "python", "-m", "server.web", "--is-live"]
      interval: 10s
      timeout: 3s
      retries: 3
      start_period: 20s
    depends_on:
      migrate: {condition: service_completed_successfully}
      valkey: {condition: service_healthy}

  front:
    <<: *registry
    # Serves live settings itself, even while all other services are down. Passes all other requests on to web.
    # It has no depends_on, with which Compose would keep it stopped during a migration.
    ports: ["127.0.0.1:${PORT:-8000}:8000"]
    secrets: [app_database_url]
    volumes: ["state:/var/lib/registry", "sockets:/run/registry"]
    mem_limit: ${FRONT_MEMORY:-1g}
    ulimits: {nofile: 65536}
    networks: [inside, outside]

  worker:
    <<: *registry
    command: [integration-registry, worker]
    mem_limit: ${WORKER_MEMORY:-2g}
    networks: [inside, outside]
    stop_grace_period: 3m  # to finish collecting or sending messages
    healthcheck:
      test: ["CMD-SHELL", "celery --app=server.celery inspect ping --destination celery@$$HOSTNAME --timeout 5"]
      interval: 60s
      timeout: 20s
      retries: 3
      start_period: 30s
    depends_on:
      migrate: {condition: service_completed_successfully}
      valkey: {condition: service_healthy}

  beat:
    <<: *registry
    command: [integration-registry, beat]
    networks: [inside]
    healthcheck:
      # Beat touches this file every three minutes.
      test: ["CMD-SHELL", "find /var/lib/registry -name 'beat-schedule*' -mmin -10 | grep -q ."]
      interval: 60s
      timeout: 5s
      retries: 3
      start_period: 5m
    depends_on:
      migrate: {condition: service_completed_successfully}
      valkey: {condition: service_healthy}

  prometheus:
    image: prom/prometheus:v3.7.3
    <<: *service
    user: "65534:65534"
    command: ["--config.file=/etc/prometheus/prometheus.yml", "--storage.tsdb.path=/prometheus", "--storage.tsdb.retention.time=30d"]
    volumes:
      - ./deploy/prometheus:/etc/prometheus:ro
      - prometheus:/prometheus
    secrets: [metrics_token]
    mem_limit: ${PROMETHEUS_MEMORY:-1g}
    ports: ["127.0.0.1:9090:9090"]
    networks: [inside, outside]
    healthcheck:
      test: ["CMD", "wget", "-q", "-O-", "http://127.0.0.1:9090/-/healthy"]
      interval: 30s
      timeout: 5s
      retries: 3
    depends_on: [alertmanager]

  alertmanager:
    image: prom/alertmanager:v0.29.0
    <<: *service
    user: "65534:65534"
    command: ["--config.file=/etc/alertmanager/alertmanager.yml", "--storage.path=/alertmanager"]
    volumes:
      - ./deploy/alertmanager:/etc/alertmanager:ro
      - alertmanager:/alertmanager
    ports: ["127.0.0.1:9093:9093"]
    networks: [inside, outside]
    healthcheck:
      test: ["CMD", "wget", "-q", "-O-", "http://127.0.0.1:9093/-/healthy"]
      interval: 30s
      timeout: 5s
      retries: 3

networks:
  inside: {internal: true}
  outside: {}

volumes:
  postgres: {}
  valkey: {}
  state: {}
  sockets: {}
  backups: {}
  prometheus: {}
  alertmanager: {}

secrets:
  database_url: {file: ./deploy/secrets/database_url}
  app_database_url: {file: ./deploy/secrets/app_database_url}
  postgres_password: {file: ./deploy/secrets/postgres_password}
  secret_key: {file: ./deploy/secrets/secret_key}
  signing_key: {file: ./deploy/secrets/signing_key}
  metrics_token: {file: ./deploy/secrets/metrics_token}
  oidc: {file: "${OIDC_SECRET_SOURCE:-/dev/null}"}
