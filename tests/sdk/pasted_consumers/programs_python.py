"""Python's block as a program."""

import sys

from tests.sdk.pasted_consumers.brokers import KAFKA_SETTINGS
from tests.sdk.pasted_consumers.editing import OWN_WORK, replace_once

DJANGO_SETTINGS = """
import django.conf, django.db
django.conf.settings.configure(DATABASES={"default": {"ENGINE": "django.db.backends.postgresql", "NAME": "postgres"}})
"""
WORK = (
    'name = message.json()["name"]; name == "fatal" and os._exit(1); '
    'database.cursor().execute("INSERT INTO effects VALUES (%s)", [name])'
)


def write_program(code, folder):
    code = code.replace('{"bootstrap.servers"', f'{KAFKA_SETTINGS} | {{"bootstrap.servers"')
    (folder / "consume.py").write_text(OWN_WORK.sub(WORK, code))
    return [sys.executable, "consume.py"]


def build_plain(blocks, folder):
    return write_program(blocks["python-consumer"], folder)


def build_django(blocks, folder):
    code = replace_once(blocks["python-consumer"], ", connect, ", ", django.db.connection, ")
    return write_program(DJANGO_SETTINGS + code, folder)


BUILDERS = {"django-rabbitmq": build_django, "python-kafka": build_plain, "python-redis": build_plain}
