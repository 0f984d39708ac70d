"""The region is read from the URL alone. Nothing here opens a connection."""

import pytest
from botocore.loaders import Loader
from botocore.regions import EndpointResolver

from registry.dead_letters.brokers.sqs_description import find_region


@pytest.mark.parametrize("partition", ["aws", "aws-cn", "aws-us-gov"])
@pytest.mark.parametrize("variant", [{}, {"use_dualstack_endpoint": True}, {"use_fips_endpoint": True}])
def test_each_host_in_the_list_of_botocore_gives_its_region(partition, variant):
    resolver = EndpointResolver(Loader().load_data("endpoints"))
    regions = resolver.get_available_endpoints("sqs", partition)
    assert regions
    for region in regions:
        host = resolver.construct_endpoint("sqs", region, **variant)["hostname"]
        assert find_region(f"https://{host}") == region


@pytest.mark.parametrize(
    ("url", "region"),
    [
        ("https://vpce-0a1b-c2d3-eu-west-1a.sqs.eu-west-1.vpce.amazonaws.com", "eu-west-1"),
        ("https://eu-west-2.queue.amazonaws.com", "eu-west-2"),
        ("https://sqs.eu-west-1.amazonaws.com?region=eu-north-1", "eu-north-1"),
        ("http://sqs.my-test-1.example:4566", "us-east-1"),
    ],
)
def test_other_hosts_and_a_stated_region(url, region):
    assert find_region(url) == region
