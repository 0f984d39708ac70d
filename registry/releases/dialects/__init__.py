"""Converts live settings to the configuration of libraries and proxies, and lists the differences of each. No I/O."""

from .aws_api_gateway import AWS_API_GATEWAY
from .azure_api_management import AZURE_API_MANAGEMENT
from .base import Dialect, Loss, Rendering, Settings
from .dapr import DAPR
from .dotnet import DOTNET
from .envoy import ENVOY
from .envoy_gateway import ENVOY_GATEWAY
from .gateway_api import GATEWAY_API
from .grpc import GRPC
from .haproxy import HAPROXY
from .istio import ISTIO
from .kong import KONG
from .modules import AXIOS_RETRY, COCKATIEL, FAILSAFE_GO, GOBREAKER, GOT, TENACITY
from .nginx import NGINX
from .opossum import OPOSSUM
from .p_retry import P_RETRY
from .resilience4j import RESILIENCE4J
from .smallrye import SMALLRYE
from .spring_cloud_gateway import SPRING_CLOUD_GATEWAY
from .traefik import TRAEFIK
from .urllib3 import URLLIB3

DIALECTS = (
    RESILIENCE4J, SMALLRYE, DOTNET, OPOSSUM, P_RETRY, GOT, AXIOS_RETRY, COCKATIEL, URLLIB3, TENACITY, FAILSAFE_GO,
    GOBREAKER, GRPC, ENVOY, ISTIO, GATEWAY_API, ENVOY_GATEWAY, DAPR, NGINX, HAPROXY, TRAEFIK, KONG,
    SPRING_CLOUD_GATEWAY, AZURE_API_MANAGEMENT, AWS_API_GATEWAY,
)  # fmt: skip


def find(name: str) -> Dialect | None:
    return next((dialect for dialect in DIALECTS if dialect.name == name), None)
