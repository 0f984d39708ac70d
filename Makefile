# All targets except `start` and `lock` also work without make: python3 manage.py up, test, checks, demo-clients.
PY ?= python3
ARGS ?=
SINCE ?= HEAD

.DEFAULT_GOAL := help
.PHONY: help run start demo-clients test groups check format lock assets pictures

help: ## Say what there is
	@echo "make run     everything, with a demo: http://127.0.0.1:8000/   (PORT=... for another port)"
	@echo "make start   an empty registry of your own, in var/own; prints the link to its first account"
	@echo "make demo-clients   more consumers beside it, also in Java and Node.js"
	@echo "make test    the quick tests, which need only PostgreSQL and Valkey    (ARGS=--all for every test)"
	@echo "make groups  the groups of .ci/long that your changes need             (SINCE=COMMIT, or else HEAD)"
	@echo "make check   lint, types, layers, templates, JavaScript, CSS, migrations, API description, test lanes"
	@echo "make format  write Python, templates, JavaScript and CSS the way the checks want them"
	@echo "make lock    requirements/*.in to hash-locked requirements/*.txt (needs uv)"
	@echo "make assets  build the console's third-party files anew from server/browser_libraries (needs npm)"
	@echo "make pictures  take the pictures of the README and the manual anew, from a fresh demo"

run:
	@$(PY) manage.py up

start:
	@DEMO=0 STATE_DIR="$${STATE_DIR:-var/own}" exec $(PY) manage.py up

demo-clients:
	@$(PY) manage.py demo-clients $(ARGS)

test:
	@$(PY) manage.py test $(ARGS)

groups:
	@$(PY) manage.py install
	@.venv/bin/python -m tests.support.changes $(SINCE)

check:
	@$(PY) manage.py checks

format:
	@$(PY) manage.py install
	@.venv/bin/ruff format -q .
	@.venv/bin/ruff check -q --fix .
	@.venv/bin/djangofmt -q templates
	@.venv/bin/python -m server.biome check --write

pictures:
	@$(PY) manage.py install
	@.venv/bin/python -m tests.pictures $(ARGS)

assets:
	@$(PY) -m server.assets

# Write hashes for all platforms, without index URLs. Keep extras, because an older pip would otherwise install the
# latest version of a package with extras.
COMPILE = uv pip compile -q --universal --python-version 3.15 --generate-hashes --no-header --no-annotate --no-emit-index-url --no-strip-extras
lock:
	@for name in base embedded dev uv; do $(COMPILE) requirements/$$name.in -o requirements/$$name.txt && echo "requirements/$$name.txt"; done
