"""The whole configuration as files."""

from rest_framework.request import Request

from api.auth import get_person
from api.bodies import YamlRenderer
from api.configuration.shapes import ConfigurationFiles
from api.endpoints import Endpoint
from api.openapi_decorators import describe
from registry.configuration import bases
from registry.configuration.files import dump_list
from registry.configuration.resources import RESOURCES
from registry.support.errors import NotAllowed


class Configuration(Endpoint):
    @describe(ConfigurationFiles, operation_id="read_configuration")
    def get(self, request: Request) -> ConfigurationFiles:
        """Get teams, systems, people and all other lists as the files that `plan` and `apply` take, without secrets."""
        texts = {}
        not_allowed = []
        for name, resource in RESOURCES.items():
            try:
                resource.require_reader(get_person(request))
            except NotAllowed:
                not_allowed.append(name)
            else:
                content = dump_list(resource)
                texts[name] = YamlRenderer().render(content).decode()
                # External users can't apply files.
                if content[name] and not get_person(request).is_restricted:
                    # `store` remembers the entries, and returns a comment with the ID of that base.
                    texts[name] = bases.store(resource, content[name]) + texts[name]
        return ConfigurationFiles(files=texts, not_allowed=not_allowed)
