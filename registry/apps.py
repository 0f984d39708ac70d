from django.apps import AppConfig
from django.conf import settings
from django.core import checks

from registry.outgoing import outgoing_routes


class RegistryConfig(AppConfig):
    """The domain logic, and the only app with database tables."""

    name = "registry"
    label = "registry"
    default_auto_field = "django.db.models.BigAutoField"

    def ready(self) -> None:
        from registry.operations.deploy_checks import check_map, check_production_settings, check_single_sign_on  # noqa: PLC0415 - needs the models

        checks.register(check_production_settings, deploy=True)
        checks.register(check_map, deploy=True)
        checks.register(check_single_sign_on, deploy=True)
        outgoing_routes.current = outgoing_routes.Routes(
            settings.OUTGOING_PROXY, settings.OUTGOING_NO_PROXY, settings.OUTGOING_PROXY_DOMAINS, settings.OUTGOING_CA
        )
