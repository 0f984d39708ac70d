"""The paths that the registry builds without the console."""

import pytest
from django.urls import reverse

from registry.support.page_paths import PATHS, build_path, find_integration_slug


@pytest.mark.parametrize("page", PATHS)
def test_path_is_that_of_the_console(page):
    arguments = ["7", "8", "9"][: PATHS[page].count("{}")]
    assert build_path(page, *arguments) == reverse(page, args=arguments)


def test_slug_is_found_in_a_path_with_a_query():
    assert find_integration_slug("/integrations/a.b-c/?show=observed#observed") == "a.b-c"
    assert find_integration_slug("/account/#tokens") is None
