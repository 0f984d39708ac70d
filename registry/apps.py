from django.apps import AppConfig
from django.core import checks


class RegistryConfig(AppConfig):
    """The domain logic, and the only app with database tables."""

    name = "registry"
    label = "registry"
    default_auto_field = "django.db.models.BigAutoField"

    def ready(self) -> None:
        from registry.services.operations.deploy_checks import check_map, check_production_settings

        checks.register(check_production_settings, deploy=True)
        checks.register(check_map, deploy=True)
