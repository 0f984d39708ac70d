"""All settings of Django and the project. With MODE=production, secrets must come from the environment."""

import atexit
import gc
import sys
from pathlib import Path
from typing import Any

from django.utils.functional import SimpleLazyObject

from server.config import hosts, outgoing, single_sign_on
from server.config.connection_urls import (
    configure_pool,
    encode_database_url,
    parse_database_url,
    parse_mail_url,
    parse_redis_url,
)
from server.config.credentials import encode_credentials
from server.config.environment import (
    BadEnvironment,
    env,
    env_endpoints,
    env_flag,
    env_int,
    env_list,
    env_networks,
    load_or_create_secret,
    require_keys,
)
from server.places import DEMO_ACCESS_FILE, PROJECT, get_servers_folder, get_socket_folder, get_state_folder

# A process starts and ends about a third faster if it collects garbage less often, and not at all at exit.
gc.set_threshold(50_000)
atexit.register(gc.freeze)

MODE = env("MODE", "development")
if MODE not in {"development", "production", "test"}:
    raise BadEnvironment(f"MODE is {MODE!r}; write development or production.")
PRODUCTION = MODE == "production"
TESTING = MODE == "test"
DEBUG = env_flag("DEBUG", default=False) and not PRODUCTION

# Data, logs and secrets of a development server. Nothing else is written within the project.
STATE_DIR = get_state_folder()
if not PRODUCTION:
    STATE_DIR.mkdir(parents=True, exist_ok=True, mode=0o700)


def _load_key(name: str, file_name: str) -> str:
    """Return a key from the environment. In development, a missing key is generated and stored."""
    if PRODUCTION:
        return env(name)
    return env(name, "") or load_or_create_secret(STATE_DIR / file_name)


SECRET_KEY = _load_key("SECRET_KEY", "secret_key")
# The Ed25519 key for signatures and releases: 32 bytes as 64 hexadecimal digits.
SIGNING_KEY = _load_key("SIGNING_KEY", "signing_key")

ALLOWED_HOSTS = hosts.parse_allowed_hosts(
    env_list("ALLOWED_HOSTS", default=None if PRODUCTION else "localhost,127.0.0.1,[::1],testserver")
)
CSRF_TRUSTED_ORIGINS = hosts.parse_origins(env_list("CSRF_TRUSTED_ORIGINS"))

INSTALLED_APPS = [
    "registry",
    "registry.document",
    "console",
    "api",
    "django.contrib.admin.apps.SimpleAdminConfig",  # server.urls loads the admin, which only the web process needs
    "django.contrib.auth",
    "django.contrib.contenttypes",
    "django.contrib.sessions",
    "django.contrib.messages",
    "whitenoise.runserver_nostatic",
    "django.contrib.staticfiles",
    "django.contrib.humanize",
    "django.contrib.postgres",
    "django_htmx",
    "allauth.account",
    "allauth.socialaccount",
    "rest_framework",
    "drf_spectacular",
    "drf_spectacular_sidecar",
]

MIDDLEWARE = [
    "server.middleware.RequestLogMiddleware",
    "server.middleware.SecurityHeadersMiddleware",
    "api.monitoring.request_metrics.RequestMetricsMiddleware",
    "api.problems.ProblemMiddleware",
    "api.directions.DirectionsMiddleware",
    "api.ignored_params.IgnoredParamsMiddleware",
    "server.middleware.FragmentCacheMiddleware",
    "django_htmx.middleware.HtmxMiddleware",
    "django.middleware.security.SecurityMiddleware",
    "whitenoise.middleware.WhiteNoiseMiddleware",
    "django.contrib.sessions.middleware.SessionMiddleware",
    "django.middleware.common.CommonMiddleware",
    "django.middleware.csrf.CsrfViewMiddleware",
    "django.contrib.auth.middleware.AuthenticationMiddleware",
    "server.manual_outage.ManualOutageMiddleware",
    "django.contrib.messages.middleware.MessageMiddleware",
    "django.middleware.clickjacking.XFrameOptionsMiddleware",
    "allauth.account.middleware.AccountMiddleware",
    "server.middleware.AdviceMiddleware",
    "console.omissions.OmissionsMiddleware",
    "server.withholding.WithholdingMiddleware",
    "server.access.AccessMiddleware",
    "console.error_pages.DomainErrorMiddleware",
]

ROOT_URLCONF = "server.urls"
WSGI_APPLICATION = "server.wsgi.application"

TEMPLATES = [
    {
        "BACKEND": "console.templating.VisibleTemplates",
        "NAME": "django",
        "DIRS": [PROJECT / "templates"],
        "APP_DIRS": True,
        "OPTIONS": {
            "context_processors": [
                "django.template.context_processors.request",
                "django.contrib.auth.context_processors.auth",
                "django.contrib.messages.context_processors.messages",
            ],
        },
    },
]

# --- servers -----------------------------------------------------------------------------------------------------

_sockets = get_socket_folder(STATE_DIR)
_local_database_url = None if PRODUCTION else f"postgresql:///registry?host={_sockets}&user=registry"
DATABASES = {"default": parse_database_url(env("DATABASE_URL", _local_database_url))}
# The URL for the web processes and workers, if they do not connect as the owner of the tables. See grant_app_role.
APP_DATABASE_URL = encode_database_url(env("APP_DATABASE_URL", ""))
configure_pool(DATABASES["default"], env_int("DATABASE_POOL_SIZE", default=0))
DATABASES["default"]["OPTIONS"].setdefault("connect_timeout", 5)
# Behind PgBouncer, a cursor is lost with its transaction. registry/support/streaming.py reads large tables.
DATABASES["default"]["DISABLE_SERVER_SIDE_CURSORS"] = True
BACKUP_EVERY_HOURS = env_int("BACKUP_EVERY_HOURS", default=24 if PRODUCTION else 0)
_programs = get_servers_folder() / "bin"
PG_BIN = env("PG_BIN", str(_programs) if not PRODUCTION and _programs.exists() else "")

REDIS = parse_redis_url(env("REDIS_URL", None if PRODUCTION else f"unix://{_sockets}/valkey.sock"))
REDIS_URL = REDIS.client
CACHES = {
    "default": {
        "BACKEND": "django.core.cache.backends.redis.RedisCache",
        "LOCATION": REDIS.client,
        "KEY_PREFIX": "registry",
        "OPTIONS": {"socket_connect_timeout": 2, "socket_timeout": 2},
    },
}

# `up` loads the settings before it prepares the demo, so the file is looked for at the first use.
IS_DEMO = SimpleLazyObject(lambda: not (PRODUCTION or TESTING) and (STATE_DIR / DEMO_ACCESS_FILE).exists())

# --- people ------------------------------------------------------------------------------------------------------

# Django's own tables get the same keys as in the databases of earlier releases. The registry's have 64 bits.
DEFAULT_AUTO_FIELD = "django.db.models.AutoField"
AUTH_USER_MODEL = "registry.Person"
AUTHENTICATION_BACKENDS = ["registry.services.passwords.CountedSignIn"]
LOGIN_URL = "sign-in"
LOGIN_REDIRECT_URL = "home"
LOGOUT_REDIRECT_URL = "sign-in"
AUTH_PASSWORD_VALIDATORS = [
    {"NAME": f"django.contrib.auth.password_validation.{name}"}
    for name in ("UserAttributeSimilarityValidator", "MinimumLengthValidator", "CommonPasswordValidator")
]
# Single sign-on with OpenID Connect. See docs/administer/single-sign-on.md.
OIDC_ISSUER = single_sign_on.validate_issuer(env("OIDC_ISSUER", ""))
OIDC_CLIENT_ID = env("OIDC_CLIENT_ID", None if OIDC_ISSUER else "")
OIDC_CLIENT_SECRET = env("OIDC_CLIENT_SECRET", "")
OIDC_NAME = env("OIDC_NAME", "single sign-on")
OIDC_SCOPES = env_list("OIDC_SCOPES", default="profile,email")
OIDC_GROUPS_CLAIM = env("OIDC_GROUPS_CLAIM", "groups")
OIDC_GROUPS = single_sign_on.parse_group_mapping(env("OIDC_GROUPS", ""))
OIDC_DOMAINS = outgoing.parse_hosts("OIDC_DOMAINS", [word.lstrip("@") for word in env_list("OIDC_DOMAINS")])
OIDC_ONLY = single_sign_on.validate_only(OIDC_ISSUER, is_only=env_flag("OIDC_ONLY", default=False))
OIDC_CLIENT_AUTH = single_sign_on.validate_client_auth(env("OIDC_CLIENT_AUTH", ""))
OIDC_SIGN_WITH = single_sign_on.choose_signing_proof(env("OIDC_SIGN_WITH", ""), OIDC_ISSUER)
OIDC_SIGN_OUT = env_flag("OIDC_SIGN_OUT", default=True)
SOCIALACCOUNT_ADAPTER = "console.accounts.provider_requests.Adapter"
# Public keys of retired signing keys, 64 hexadecimal digits each, for verifying old signatures.
RETIRED_PUBLIC_KEYS = env_list("RETIRED_PUBLIC_KEYS")
require_keys("SIGNING_KEY", SIGNING_KEY)
require_keys("RETIRED_PUBLIC_KEYS", *RETIRED_PUBLIC_KEYS)
if TESTING:
    PASSWORD_HASHERS = ["django.contrib.auth.hashers.MD5PasswordHasher"]

SESSION_COOKIE_NAME = "registry_session"
CSRF_COOKIE_NAME = "registry_csrf"
SESSION_COOKIE_SAMESITE = CSRF_COOKIE_SAMESITE = "Lax"
SESSION_COOKIE_AGE = 12 * 60 * 60
CSRF_COOKIE_HTTPONLY = True
CSRF_FAILURE_VIEW = "console.accounts.session.handle_csrf_failure"

# The number of days between reminders for a review that is not signed.
REMIND_AFTER_DAYS = env_int("REMIND_AFTER_DAYS", default=3)
REPORT_EVERY_SECONDS = env_int("REPORT_EVERY_SECONDS", default=30, minimum=30)
NOTICE_RETENTION_DAYS = env_int("NOTICE_RETENTION_DAYS", default=180, minimum=1)
# Internal networks that webhooks can reach, such as 10.1.0.0/16. Otherwise, only public addresses are allowed.
WEBHOOK_NETWORKS = env_networks("WEBHOOK_NETWORKS")
OUTGOING_PROXY = outgoing.validate_proxy(env("OUTGOING_PROXY", ""))
OUTGOING_NO_PROXY = outgoing.parse_hosts(
    "OUTGOING_NO_PROXY",
    env_list("OUTGOING_NO_PROXY", default="127.0.0.0/8,10.0.0.0/8,172.16.0.0/12,192.168.0.0/16,::1,fc00::/7"),
    allows_networks=True,
)
OUTGOING_PROXY_DOMAINS = outgoing.parse_hosts("OUTGOING_PROXY_DOMAINS", env_list("OUTGOING_PROXY_DOMAINS"))
OUTGOING_CA = outgoing.parse_authorities(env("OUTGOING_CA", ""))
PROMETHEUS_URL = encode_credentials(env("PROMETHEUS_URL", ""))
PROMETHEUS_TOKEN = env("PROMETHEUS_TOKEN", "")
SOURCE_NETWORKS = env_networks("SOURCE_NETWORKS")
CHECK_NETWORKS = env_networks("CHECK_NETWORKS")
TELEMETRY_NETWORKS = env_networks("TELEMETRY_NETWORKS", "" if PRODUCTION else "127.0.0.0/8,::1/128")
CHECK_SECRETS = env("CHECK_SECRETS", "/run/secrets/checks")
# Networks of the brokers with dead letters, such as 10.1.0.0/16:5672. BROKER_SECRETS is the folder of their passwords.
BROKER_NETWORKS = env_endpoints("BROKER_NETWORKS", "" if PRODUCTION else "127.0.0.0/8:*,[::1/128]:*")
BROKER_SOCKETS = [] if PRODUCTION else [str(_sockets)]
BROKER_SECRETS = env("BROKER_SECRETS", "/run/secrets/brokers" if PRODUCTION else str(STATE_DIR / "brokers"))
# The address at which users reach the registry, for links in e-mails.
PUBLIC_URL = env("PUBLIC_URL", "" if PRODUCTION else f"http://127.0.0.1:{env('PORT', '8000')}")
DEFAULT_FROM_EMAIL = env("EMAIL_FROM", "registry@localhost")
if _email_url := env("EMAIL_URL", ""):
    _mailer = parse_mail_url(_email_url)
else:
    _mailer = {
        "BACKEND": "django.core.mail.backends.filebased.EmailBackend",
        "OPTIONS": {"file_path": STATE_DIR / "mail"},
    }
MAILERS = {"default": _mailer}
SILENCED_SYSTEM_CHECKS = [
    # The registry can run without a mail server, and its own warning names the variable.
    "mail.E001",
    # HSTS for subdomains and preloading would bind other hosts than the registry's, so an operator has to ask.
    "security.W005",
    "security.W021",
]

# --- the wire ----------------------------------------------------------------------------------------------------

X_FRAME_OPTIONS = "DENY"
SECURE_REFERRER_POLICY = "same-origin"
SECURE_CONTENT_TYPE_NOSNIFF = True
SECURE_CROSS_ORIGIN_OPENER_POLICY = "same-origin"
if PRODUCTION:
    SESSION_COOKIE_SECURE = CSRF_COOKIE_SECURE = env_flag("HTTPS", default=True)
    SECURE_HSTS_SECONDS = env_int("HSTS_SECONDS", default=365 * 24 * 60 * 60) if SESSION_COOKIE_SECURE else 0
    SECURE_HSTS_INCLUDE_SUBDOMAINS = env_flag("HSTS_SUBDOMAINS", default=False)
    SECURE_HSTS_PRELOAD = env_flag("HSTS_PRELOAD", default=False)
    SECURE_SSL_REDIRECT = env_flag("HTTPS_REDIRECT", default=SESSION_COOKIE_SECURE)
    # Health probes and Prometheus connect directly, without the proxy that terminates TLS.
    SECURE_REDIRECT_EXEMPT = [r"^healthz/", r"^metrics$"]
BEHIND_PROXY = env_flag("BEHIND_PROXY", default=False)
if BEHIND_PROXY:
    # Only safe if the proxy always sets or removes these headers itself.
    SECURE_PROXY_SSL_HEADER = ("HTTP_X_FORWARDED_PROTO", "https")

DATA_UPLOAD_MAX_MEMORY_SIZE = 2 * 1024 * 1024
DATA_UPLOAD_MAX_NUMBER_FIELDS = 20_000
# Uploads are kept in memory up to the maximum size of an import, and discarded beyond that. None is written to disk.
DATA_UPLOAD_MAX_NUMBER_FILES = 10_000
FILE_UPLOAD_HANDLERS = ["console.forms.uploads.BoundedUploadHandler"]

# --- language and files ------------------------------------------------------------------------------------------

LANGUAGE_CODE = "en"
USE_I18N = False
USE_TZ = True
TIME_ZONE = "UTC"
FORM_RENDERER = "django.forms.renderers.TemplatesSetting"
INSTALLED_APPS += ["django.forms"]

STATIC_URL = "/static/"
STATIC_ROOT = Path(env("STATIC_ROOT", str(STATE_DIR / "static")))
# The stylesheets of the exporters are used both in pages and in exported files.
STATICFILES_DIRS = [PROJECT / "static", ("css", PROJECT / "registry" / "exporting" / "css")]
STATICFILES_FINDERS = ["django.contrib.staticfiles.finders.FileSystemFinder", "server.static_files.LibraryFinder"]
STORAGES = {
    "default": {"BACKEND": "django.core.files.storage.FileSystemStorage"},
    "staticfiles": {
        "BACKEND": "django.contrib.staticfiles.storage.StaticFilesStorage"
        if TESTING or DEBUG
        else "server.static_files.Storage",
    },
}
WHITENOISE_KEEP_ONLY_HASHED_FILES = True
WHITENOISE_USE_FINDERS = WHITENOISE_AUTOREFRESH = TESTING or DEBUG

# --- the machine's face ------------------------------------------------------------------------------------------

API_REQUESTS_PER_MINUTE = env_int("API_REQUESTS_PER_MINUTE", default=0 if TESTING else 3_000)
REST_FRAMEWORK: dict[str, Any] = {
    "DEFAULT_SCHEMA_CLASS": "drf_spectacular.openapi.AutoSchema",
    "DEFAULT_AUTHENTICATION_CLASSES": [
        "api.auth.TokenAuthentication",
        "rest_framework.authentication.SessionAuthentication",
    ],
    "DEFAULT_PERMISSION_CLASSES": ["rest_framework.permissions.IsAuthenticated"],
    "DEFAULT_THROTTLE_CLASSES": ["api.rate_limit.PerCallerThrottle"],
    "DEFAULT_RENDERER_CLASSES": ["api.bodies.VisibleJson"],
    "DEFAULT_PARSER_CLASSES": ["rest_framework.parsers.JSONParser"],
    "EXCEPTION_HANDLER": "api.exceptions.handler",
    "TEST_REQUEST_DEFAULT_FORMAT": "json",
}
SPECTACULAR_SETTINGS: dict[str, Any] = {
    "TITLE": "Integration registry",
    "LICENSE": {"name": "Apache-2.0", "identifier": "Apache-2.0"},
    "SERVERS": [{"url": "/", "description": "This registry"}],
    "OAS_VERSION": "3.1.0",
    "SERVE_INCLUDE_SCHEMA": False,
    "SCHEMA_PATH_PREFIX": "/api/v1",
    "ENUM_GENERATE_CHOICE_DESCRIPTION": False,
    "PATH_CONVERTER_OVERRIDES": {"name": {"type": "string"}, "version": {"type": "string"}},
    "PREPROCESSING_HOOKS": ["api.plain_views.add_plain_views"],
    "POSTPROCESSING_HOOKS": [
        "drf_spectacular.hooks.postprocess_schema_enum_id_removal",
        "api.openapi.postprocess_schema",
    ],
}
# By default, /metrics only answers this machine. Set METRICS_TOKEN, or METRICS_OPEN if only Prometheus can reach it.
METRICS_OPEN = env_flag("METRICS_OPEN", default=False)
METRICS_TOKEN = env("METRICS_TOKEN", "")

# --- tasks -------------------------------------------------------------------------------------------------------

REDRIVE_LEASE_SECONDS = env_int("REDRIVE_LEASE_SECONDS", default=60)
"""The time after which the messages of an unresponsive worker become uncertain."""

CELERY_BROKER_URL = REDIS.celery
CELERY_BROKER_USE_SSL = REDIS.celery_tls
CELERY_TASK_IGNORE_RESULT = True
CELERY_TASK_ACKS_LATE = True
# A worker reads all queues in turns, unless it is started with --queues. registry/tasks.py has the time budgets.
CELERY_TASK_QUEUES = {
    name: {"exchange": name, "routing_key": name} for name in ("celery", "deliveries", "brokers", "requests")
}
# These two keep promised times, so long work must not hold them up (ADR 43).
CELERY_TASK_ROUTES = {f"registry.tasks.{task}": {"queue": "celery.urgent"} for task in ("keep_time", "drive_redrives")}
CELERY_WORKER_HIJACK_ROOT_LOGGER = False
CELERY_WORKER_CONCURRENCY = env_int("WORKER_PROCESSES", default=4, minimum=1)
# After Celery's default of 4 s, a machine that is short of processor time kills each new process and forks another.
CELERY_WORKER_PROC_ALIVE_TIMEOUT = 300
CELERY_WORKER_PREFETCH_MULTIPLIER = 1
CELERY_BROKER_CONNECTION_RETRY_ON_STARTUP = True
CELERY_BROKER_TRANSPORT_OPTIONS = {"visibility_timeout": 600, "global_keyprefix": "registry:"}
CELERY_TASK_ALWAYS_EAGER = False
OPEN_TASKS = "registry.inbox.announcing.iter_notice_keys"


def schedule_every(seconds: float, task: str) -> dict[str, Any]:
    """Schedule a task that expires when the next one is due."""
    return {"task": f"registry.tasks.{task}", "schedule": seconds, "options": {"expires": seconds}}


# Pending work is stored in PostgreSQL. Beat only triggers its processing, so a lost trigger just causes a short delay.
CELERY_BEAT_SCHEDULE = {
    "deliver the outbox": schedule_every(10.0, "deliver_outbox"),
    "end overrides and make scheduled releases": schedule_every(5.0, "keep_time"),
    "collect dead letters": schedule_every(10.0, "harvest"),
    "continue change sets": schedule_every(10.0, "continue_change_sets"),
    "continue imports": schedule_every(10.0, "continue_imports"),
    "continue searches in dead letters": schedule_every(10.0, "continue_searches"),
    "count how far consumers are behind": schedule_every(60.0, "count_consumer_lags"),
    "count dead letters": schedule_every(60.0, "count_depths"),
    "check the ledger of dead letters": schedule_every(60.0, "check_books"),
    "prune dead letters": schedule_every(60.0 * 10, "prune_letters"),
    "forget instances that are gone": schedule_every(60.0 * 10, "prune_instances"),
    "prune the results of test scenarios": schedule_every(60.0 * 60, "prune_scenario_results"),
    "prune alerts": schedule_every(60.0 * 60, "prune_alerts"),
    "read loaded rules, routes and alerts": schedule_every(30.0, "read_alerting"),
    "check what is signed against what runs": schedule_every(20.0, "check_promises"),
    "compare designs with telemetry": schedule_every(60.0, "observe"),
    "read the last week of new telemetry servers": schedule_every(20.0, "read_past_telemetry"),
    "ask brokers about designed topics": schedule_every(60.0, "read_topic_settings"),
    "sample the health for charts": schedule_every(30.0, "sample_health"),
    "remember whether versions work": schedule_every(60.0, "remember_calls"),
    "take a snapshot of the traffic": schedule_every(60.0 * 10, "take_traffic_snapshot"),
    "read the results of Pact brokers": schedule_every(60.0 * 15, "read_pact_brokers"),
    "run synthetic checks": schedule_every(10.0, "run_synthetic_checks"),
    "prune the results of synthetic checks": schedule_every(60.0 * 60, "prune_synthetic_checks"),
    "deliver to webhooks": schedule_every(10.0, "deliver_webhooks"),
    "prune deliveries": schedule_every(60.0 * 60, "prune_deliveries"),
    "go on with redrives": schedule_every(5.0, "drive_redrives"),
    "tell owners what breaks and recovers": schedule_every(30.0, "announce_disruptions"),
    "tell people of new tasks": schedule_every(60.0, "announce_tasks"),
    "remind of reviews": schedule_every(60.0 * 5, "remind"),
    "announce tokens that expire soon": schedule_every(60.0 * 10, "announce_token_expiries"),
    "prune the outbox": schedule_every(60.0 * 60, "prune_outbox"),
    "look at all integrations together": schedule_every(60.0, "survey"),
    "look again at old records": schedule_every(60.0, "recheck"),
    "read followed sources": schedule_every(60.0, "read_followed_sources"),
    "prune the uploads": schedule_every(60.0 * 60, "prune_uploads"),
    "prune sessions, notices and e-mail files": schedule_every(60.0 * 60, "clean_up_old"),
}
CELERY_BEAT_SCHEDULER = "server.scheduler:Scheduler"
CELERY_BEAT_SCHEDULE_FILENAME = env("BEAT_SCHEDULE_FILE", str(STATE_DIR / "beat-schedule"))

# --- what happened -----------------------------------------------------------------------------------------------

LOGGING = {
    "version": 1,
    "disable_existing_loggers": False,
    "formatters": {"line": {"()": "server.logs.JsonLine"}},
    "filters": {"outage": {"()": "server.logs.OutageLimit"}},
    "handlers": {
        "stderr": {"class": "logging.StreamHandler", "formatter": "line", "filters": ["outage"], "stream": sys.stderr}
    },
    "root": {"handlers": ["stderr"], "level": env("LOG_LEVEL", "INFO")},
    "loggers": {
        # `server.request_log` logs these errors. Django would add their messages and the query, which can hold secrets.
        "django.request": {"level": "ERROR" if DEBUG else "CRITICAL"},
        "django.server": {"level": "WARNING"},
        # These would log three lines for every task, also when it finds nothing to do.
        **{name: {"level": "WARNING"} for name in ("celery.beat", "celery.worker.strategy", "celery.app.trace")},
    },
}
