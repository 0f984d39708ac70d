"""`check --deploy` warns of a PUBLIC_URL under which pages can't be found."""

import pytest

from registry.operations.deploy_checks import check_production_settings


@pytest.mark.parametrize(("url", "warns"), [("https://example.com/", False), ("https://example.com/registry", True)])
def test_a_path_in_the_public_url_is_reported(settings, url, warns):
    settings.PUBLIC_URL = url
    assert any("has a path" in warning.msg for warning in check_production_settings()) == warns
