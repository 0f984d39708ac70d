# An empty registry for trying it out, which only this machine can reach:
#   docker compose -f compose.try.yml up --build
# It prints the link to the first account. For production, see docs/operate/containers.md.
name: integration-registry-trial

x-registry: &registry
  image: integration-registry:trial
  pull_policy: never
  init: true
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  healthcheck: {disable: true}

services:
  passwords:
    <<: *registry
    build: .
    restart: "no"
    command: [python, -m, server.installation.trial, /run/registry]
    volumes: ["passwords:/run/registry"]
    networks: [inside]

  postgres:
    image: postgres:18
    environment:
      POSTGRES_USER: registry
      POSTGRES_DB: registry
      POSTGRES_PASSWORD_FILE: /run/registry/postgres_password
    volumes: ["postgres:/var/lib/postgresql", "passwords:/run/registry:ro"]
    networks: [inside]
    healthcheck:
      test: [CMD, pg_isready, -q, -h, 127.0.0.1, -U, registry]
      interval: 2s
      retries: 60
    depends_on:
      passwords: {condition: service_completed_successfully}

  valkey:
    image: valkey/valkey:9
    command: [valkey-server, --loglevel, warning]
    volumes: ["valkey:/data"]
    networks: [inside]

  registry:
    <<: *registry
    command: [integration-registry, --env-file, /run/registry/database.env, up]
    environment:
      MODE: development  # creates its keys in the volume `state`, and needs no TLS
      DEMO: "0"
      PORT: ${PORT:-8000}
      REDIS_URL: redis://valkey:6379/0
      STATIC_ROOT: /var/lib/registry/static
    ports: ["127.0.0.1:${PORT:-8000}:${PORT:-8000}"]
    volumes: ["state:/var/lib/registry", "passwords:/run/registry:ro"]
    networks: [inside, outside]
    depends_on:
      postgres: {condition: service_healthy}
      valkey: {condition: service_started}

networks:
  inside: {internal: true}
  outside: {}

volumes:
  passwords: {}
  postgres: {}
  state: {}
  valkey: {}
