"""Lists a folder of a bucket in Amazon S3, or in the service that the operator names in AWS_ENDPOINT_URL_S3."""

from contextlib import closing
from itertools import islice
from urllib.parse import unquote, urlsplit

import boto3
from botocore.config import Config

from registry.design.synthetic_requests import SyntheticRequest
from registry.file_deliveries import folders
from registry.monitoring.probes.access import Access
from registry.outgoing import outgoing_routes
from registry.outgoing.outgoing_http import RequestError


def probe(request: SyntheticRequest, access: Access) -> folders.Files:
    parts = urlsplit(request.url)
    key, secret = access.login()
    if not (key and secret):  # Otherwise the library would use the worker's own credentials.
        raise RequestError("The check needs a secret with key:secret.")
    config = Config(connect_timeout=request.limit_s, read_timeout=request.limit_s, retries={"total_max_attempts": 1})
    prefix = f"{unquote(parts.path).strip('/')}/".lstrip("/")
    session = boto3.Session(key, secret)
    routes = outgoing_routes.current
    with closing(session.client("s3", config=config)) as client:
        endpoint_url = client.meta.endpoint_url
    address, _ = access.resolve_address(endpoint_url)
    if routes.proxy_url:
        uses_proxy = routes.uses_proxy(urlsplit(endpoint_url).hostname or "", address)
        config = config.merge(Config(proxies=dict.fromkeys(("http", "https"), routes.proxy_url) if uses_proxy else {}))
    with routes.write_bundle() as bundle, closing(session.client("s3", config=config, verify=bundle)) as client:
        pages = client.get_paginator("list_objects_v2").paginate(Bucket=parts.hostname, Prefix=prefix, Delimiter="/")
        objects = (entry for page in pages for entry in page.get("Contents", ()))
        # S3's console creates a folder as an empty object with the folder's own key.
        files = (entry for entry in objects if entry["Key"] != prefix)
        return [(file["Key"].removeprefix(prefix), file["LastModified"]) for file in islice(files, folders.MAX_FILES)]
