"""A connection test says why there is nothing to log in with."""

import pytest
from cryptography.fernet import Fernet

from tests.registry.dead_letters.stand_ins import answer_posts


@pytest.fixture
def oauth_url(closed_port):
    return f"kafkas://127.0.0.1:{closed_port}?sasl=OAUTHBEARER"


def test_a_missing_password_file_is_named(save, explain_failure, closed_port, tmp_path):
    broker = save("redis-streams", f"redis://127.0.0.1:{closed_port}", credentials=f"file:{tmp_path}/login")
    assert explain_failure(broker) == f"The file {tmp_path}/login cannot be read. It should contain user:password."


def test_a_password_of_another_installation_has_to_be_typed_again(save, explain_failure, closed_port):
    broker = save("redis-streams", f"redis://127.0.0.1:{closed_port}")
    broker.sealed_password = Fernet(Fernet.generate_key()).encrypt(b"word").decode()
    assert explain_failure(broker) == "The password was encrypted with another SECRET_KEY. Type it again."


def test_oauth_needs_credentials(save, explain_failure, oauth_url):
    assert explain_failure(save("kafka", oauth_url)).startswith("OAUTHBEARER needs credentials")


def test_an_unreachable_token_endpoint_is_named(save, explain_failure, oauth_url, closed_port):
    broker = save("kafka", oauth_url, token_url=f"http://127.0.0.1:{closed_port}", username="a", password="s3cret")
    assert explain_failure(broker).startswith("The token endpoint can't be reached")


@pytest.mark.parametrize("status", [200, 401])
def test_an_answer_without_a_token_is_quoted_without_the_secret(save, explain_failure, oauth_url, status):
    with answer_posts(status, {"error": "invalid_client", "error_description": "s3cret is wrong"}) as token_url:
        words = explain_failure(save("kafka", oauth_url, token_url=token_url, username="a", password="s3cret"))
    assert words == f"The token endpoint answers {status} without a token. invalid_client … is wrong"


@pytest.mark.usefixtures("aws_file")
@pytest.mark.parametrize(
    ("profile", "problem"),
    [
        ("default", "The AWS credential chain finds no key in variables or files, and no role."),
        ("orders", "profile (orders) could not be found"),
    ],
)
def test_the_aws_chain_has_no_key(save, explain_failure, closed_port, profile, problem):
    assert problem in explain_failure(save("sqs", f"http://127.0.0.1:{closed_port}", credentials=f"aws:{profile}"))
