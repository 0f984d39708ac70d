"""The registry behind a real nginx that compresses, and that speaks HTTP/1.0 to the front, as it does by default."""

import subprocess

import pytest

from server.launching.ports import find_free_port
from tests.database import database_url
from tests.programs import find_program
from tests.server.front.conftest import Front, wait_until

# The second server only leads from the front's Unix socket to Django's test server.
NGINX = """
daemon off; master_process off; pid nginx.pid;
events {{}}
http {{
    access_log off; client_body_temp_path body; proxy_temp_path proxy;
    fastcgi_temp_path fastcgi; uwsgi_temp_path uwsgi; scgi_temp_path scgi;
    server {{
        listen 127.0.0.1:{port};
        gzip on; gzip_min_length 1; gzip_types application/json application/yaml;
        location / {{ proxy_pass http://127.0.0.1:{front.port}; proxy_http_version 1.0; }}
    }}
    server {{
        listen unix:{front.socket};
        location / {{ proxy_pass {django_url}; }}
    }}
}}
"""


@pytest.fixture
def front(transactional_db, tmp_path):
    server = Front(tmp_path, database_url())
    server.start()
    yield server
    server.stop()


@pytest.fixture
def nginx_url(front, live_server, tmp_path):
    port = find_free_port()
    (tmp_path / "nginx.conf").write_text(NGINX.format(port=port, front=front, django_url=live_server.url))
    with subprocess.Popen([find_program("nginx"), "-p", tmp_path, "-c", "nginx.conf", "-e", "nginx.log"]) as process:
        try:
            assert wait_until((tmp_path / "nginx.pid").exists)
            yield f"http://127.0.0.1:{port}"
        finally:
            process.terminate()
