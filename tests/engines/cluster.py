"""Kubernetes' API server, etcd and controllers on loopback. It has no nodes, so no container runs."""

import json
import secrets
import ssl
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager

import httpx

from server.launching.ports import find_free_port
from tests.image.hosts import HOST_NAME
from tests.image.visitors import wait_for
from tests.programs import find_program
from tests.registry.dead_letters.brokers.servers import make_port_check, run_server

PODS = "/api/v1/namespaces/default/pods"
FAILING_TAG = "failing"


@contextmanager
def start_cluster(home, certificate):
    """Write `.kube/config` into this folder, and yield a client of the API."""
    etcd_port, peer_port, api_port = find_free_port(), find_free_port(), find_free_port()
    etcd_url, api_url = f"http://127.0.0.1:{etcd_port}", f"https://127.0.0.1:{api_port}"
    key, token = certificate.with_suffix(".key"), secrets.token_hex()
    (home / "tokens.csv").write_text(f"{token},admin,1,system:masters\n")
    _write_config(home / ".kube/config", api_url, certificate, token)
    etcd = f"""etcd --data-dir={home}/etcd --listen-client-urls={etcd_url} --advertise-client-urls={etcd_url}
        --listen-peer-urls=http://127.0.0.1:{peer_port}"""
    api_server = f"""kube-apiserver --etcd-servers={etcd_url} --bind-address=127.0.0.1 --secure-port={api_port}
        --advertise-address=127.0.0.1 --endpoint-reconciler-type=none --token-auth-file={home}/tokens.csv
        --tls-cert-file={certificate} --tls-private-key-file={key} --service-account-issuer={api_url}
        --service-account-key-file={key} --service-account-signing-key-file={key}"""
    controllers = f"""kube-controller-manager --kubeconfig={home}/.kube/config --secure-port=0 --leader-elect=false
        --controllers=deployment,replicaset,job,garbagecollector,disruption,serviceaccount"""
    context = ssl.create_default_context(cafile=certificate)
    context.check_hostname = False
    headers = {"Authorization": f"Bearer {token}", "Content-Type": "application/merge-patch+json"}
    with ExitStack() as stack:
        api = httpx.Client(base_url=api_url, verify=context, headers=headers, timeout=60, trust_env=False)
        stack.enter_context(api)
        for command, port in ((etcd, etcd_port), (api_server, api_port), (controllers, api_port)):
            name, *options = command.split()
            log = home / f"{name}.log"
            stack.enter_context(run_server([find_program(name), *options], log, is_ready=make_port_check(port)))
            if command == api_server:
                wait_for(lambda: api.get("/readyz").is_success, seconds=120)
        stack.enter_context(_stand_in_for_nodes(api))
        yield api


def _write_config(file, url, certificate, token):
    cluster = {"server": url, "certificate-authority": str(certificate), "tls-server-name": HOST_NAME}
    config = {
        "clusters": [{"name": "test", "cluster": cluster}],
        "users": [{"name": "test", "user": {"token": token}}],
        "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}],
        "current-context": "test",
    }
    file.parent.mkdir()
    file.touch(0o600)
    file.write_text(json.dumps(config))


@contextmanager
def _stand_in_for_nodes(api):
    has_ended = threading.Event()

    def report_on_pods():
        while not has_ended.wait(1):
            for pod in api.get(PODS, params={"fieldSelector": "status.phase=Pending"}).json()["items"]:
                api.patch(f"{PODS}/{pod['metadata']['name']}/status", json={"status": _choose_status(pod["spec"])})

    with ThreadPoolExecutor() as pool:
        reporting = pool.submit(report_on_pods)
        try:
            yield
        finally:
            has_ended.set()
            reporting.result()


def _choose_status(spec):
    if spec["restartPolicy"] == "Always":
        return {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}
    if spec["containers"][0]["image"].endswith(FAILING_TAG):
        return {"phase": "Failed"}
    return {"phase": "Succeeded"}
