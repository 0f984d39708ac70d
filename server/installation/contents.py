"""The content of the files that `init` writes. Those from `deploy/` also work unchanged, with the usual paths."""

import re
import secrets
from pathlib import Path

from server.installation.plan import File, Plan
from server.places import PROJECT

SETTINGS_FILE = "/etc/registry/registry.env"
DATABASE_SCRIPT = "/etc/registry/database.sql"
ADMIN_COMMAND = "/usr/local/sbin/registry-admin"
STATE_FOLDER = "/var/lib/registry"
PROGRAM_LINK = "/opt/registry/current"
USUAL_PATHS = ("/etc/registry", ADMIN_COMMAND, PROGRAM_LINK, "/var/backups/registry")
TEMPLATES = {
    "systemd/registry@.service": "/etc/systemd/system/registry@.service",
    "systemd/registry-backup.service": "/etc/systemd/system/registry-backup.service",
    "systemd/registry-backup.timer": "/etc/systemd/system/registry-backup.timer",
    "nginx/registry.conf": "/etc/nginx/conf.d/registry.conf",
}
KEYS = ("SECRET_KEY", "SIGNING_KEY")
MAIL_EXAMPLE = """\
# Until you name a mail server, e-mails are written to files.
#EMAIL_URL=smtp://user:password@mail.example.com:587
#EMAIL_FROM=registry@example.com
"""


def build_files(plan: Plan) -> list[File]:
    owner_password = secrets.token_hex(24)
    owner_url = f"postgresql://registry_owner:{owner_password}@{plan.database_host}/registry"
    app_url = f"postgresql://registry_app:{secrets.token_hex(24)}@{plan.database_host}/registry"
    owner_settings = _format_settings({"DATABASE_URL": owner_url, "APP_DATABASE_URL": app_url})
    alert_rules = (PROJECT / "deploy/prometheus/rules/registry.yml").read_text("utf-8")
    return [
        File(plan.locate(SETTINGS_FILE), _build_settings(plan, app_url), 0o640),
        File(plan.locate("/etc/registry/owner.env"), owner_settings, 0o600),
        File(plan.locate(DATABASE_SCRIPT), _build_database_script(owner_password), 0o600),
        File(plan.locate("/etc/registry/alert-rules.yml"), alert_rules),
        File(plan.locate(ADMIN_COMMAND), _fill_template("registry-admin", plan), 0o755),
        *(File(plan.locate(path), _fill_template(name, plan)) for name, path in TEMPLATES.items()),
    ]


def _build_settings(plan: Plan, database_url: str) -> str:
    defaults = {name: secrets.token_hex(32) for name in (*KEYS, "METRICS_TOKEN")}
    defaults["BEHIND_PROXY"] = "1"
    machine_settings = {
        "MODE": "production",
        "STATE_DIR": str(plan.locate(STATE_FOLDER)),
        "PORT": str(plan.port),
        "ALLOWED_HOSTS": f"{plan.host},127.0.0.1",
        "PUBLIC_URL": plan.public_url,
        "DATABASE_URL": database_url,
        "REDIS_URL": plan.redis_url or "redis://127.0.0.1:6379/0",
    }
    # The old database's replica would serve other data than the new database.
    replaced_names = {*machine_settings, "APP_DATABASE_URL", "FRONT_DATABASE_URL"}
    settings = machine_settings | {
        name: value for name, value in plan.old_settings.items() if name.removesuffix("_FILE") not in replaced_names
    }
    for name, value in defaults.items():
        if f"{name}_FILE" not in settings:
            settings.setdefault(name, value)
    text = f"# Keep a copy of this file: a backup can't be restored without its keys.\n{_format_settings(settings)}"
    if "EMAIL_URL" not in settings and "EMAIL_URL_FILE" not in settings:
        text += MAIL_EXAMPLE
    return text


def _format_settings(settings: dict[str, str]) -> str:
    return "".join(f"{name}={_quote(value)}\n" for name, value in settings.items())


def _quote(value: str) -> str:
    """Quote only where `read_file` needs it, because kubectl would keep the quotes."""
    if "\n" not in value and value == value.strip() and not value.startswith(("'", '"')):
        return value
    if "'" in value:
        return f'"{value}"'
    return f"'{value}'"


def _build_database_script(owner_password: str) -> str:
    return (
        "-- Run this once with psql, as an administrator of PostgreSQL. `migrate` creates the role registry_app.\n"
        "\\set ON_ERROR_STOP on\n"
        f"CREATE ROLE registry_owner LOGIN CREATEROLE PASSWORD '{owner_password}';\n"
        "-- On a managed service, the administrator is no superuser, and needs this to give the database away.\n"
        "GRANT registry_owner TO CURRENT_USER;\n"
        "CREATE DATABASE registry OWNER registry_owner ENCODING 'UTF8' LOCALE 'C.UTF-8' TEMPLATE template0;\n"
    )


def _fill_template(name: str, plan: Plan) -> str:
    certificate, certificate_key = plan.certificate_files
    replacements = {
        "/etc/registry/tls.crt": str(certificate),
        "/etc/registry/tls.key": str(certificate_key),
        **{path: str(plan.locate(path)) for path in USUAL_PATHS},
        "registry.example.com": plan.host,
        "127.0.0.1:8000": f"127.0.0.1:{plan.port}",
        "listen 443": f"listen {plan.https_port}",
        "User=registry": f"User={plan.user}",
    }
    if plan.root != Path("/"):
        replacements["StateDirectory=registry"] = f"ReadWritePaths={plan.locate(STATE_FOLDER)}"
    template = (PROJECT / "deploy" / name).read_text("utf-8")
    if plan.https_port != 443:
        # Port 80 then probably belongs to another server too.
        template = template.partition("\nserver {\n    listen 80;")[0]
    # In one pass, so that nothing is replaced within a replacement.
    pattern = "|".join(map(re.escape, replacements))
    return re.sub(pattern, lambda match: replacements[match[0]], template)
