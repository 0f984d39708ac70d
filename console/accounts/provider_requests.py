"""Sends django-allauth's requests to the identity provider with the operator's proxy and certificate authority."""

from typing import Any, NoReturn

import certifi
from allauth.socialaccount.adapter import DefaultSocialAccountAdapter
from requests.adapters import HTTPAdapter

from registry.outgoing import outgoing_routes
from registry.support import tls


class RoutedTransport(HTTPAdapter):
    def send(self, request: Any, *arguments: Any, **options: Any) -> Any:
        routes = outgoing_routes.current
        if routes.proxy_url:
            proxy_url = routes.choose_proxy(request.url)
            options["proxies"] = dict.fromkeys(("http", "https"), proxy_url) if proxy_url else {}
        with routes.write_bundle() as bundle:
            if bundle:
                options["verify"] = bundle
            return super().send(request, *arguments, **options)

    def build_connection_pool_key_attributes(self, request: Any, verify: Any, cert: Any = None) -> Any:
        host, options = super().build_connection_pool_key_attributes(request, verify, cert)
        if host["scheme"] == "https":
            trusted_path = certifi.where() if verify is True else verify
            options["ssl_context"] = tls.create_context(authority_file=trusted_path)
        return host, options


class Adapter(DefaultSocialAccountAdapter):  # type: ignore[misc]
    def get_requests_session(self) -> Any:
        session = super().get_requests_session()
        for scheme in ("http://", "https://"):
            session.mount(scheme, RoutedTransport())
        return session

    def on_authentication_error(self, *_: Any, exception: Exception, **__: Any) -> NoReturn:
        """The registry explains a failure on its own page, so allauth must not draw one."""
        raise exception
