"""The SDK only accepts settings that are complete, signed, within bounds, of the right integration, and newer than the
current ones.
"""

import json
from collections.abc import Callable
from dataclasses import replace
from typing import Any

import pytest
from integration_registry.acceptance import Answer, Held, KeyUnknown, Refused, judge
from sdk_contract.registry import Key, Registry, Release

REGISTRY = Registry()


def build_answer(release: Release) -> Answer:
    return Answer(release.body, release.etag, release.key_id, release.signature)


def judge_release(release: Release, held: Held | None = None, **changes: Any) -> Held:
    arguments: dict[str, Any] = {
        "integration": "orders-to-payments",
        "keys": REGISTRY.keys,
        "source": "server",
    } | changes
    return judge(build_answer(release), held=held, **arguments)


def get_refusal_reason(release: Release, current: Held | None = None, **changes: Any) -> str:
    with pytest.raises(Refused) as caught:
        judge_release(release, current, **changes)
    assert caught.value.release in (None, release.number)
    return caught.value.reason


def test_genuine_release_is_accepted() -> None:
    assert judge_release(REGISTRY.release(3)).settings.release == 3


def test_any_flipped_bit_of_the_body_is_noticed() -> None:
    release = REGISTRY.release(3)
    for index in range(0, len(release.body), 37):
        body = bytearray(release.body)
        body[index] ^= 1
        assert "SHA-256 differs" in get_refusal_reason(replace(release, body=bytes(body)))


def test_a_wrong_signature_is_refused_even_where_the_hash_is_right() -> None:
    genuine, forged = REGISTRY.release(3), Key()
    assert "signature is not of this body" in get_refusal_reason(replace(genuine, signature=forged.sign(genuine.body)))
    assert "signature is not of this body" in get_refusal_reason(replace(genuine, signature="no base64 !"))
    assert get_refusal_reason(replace(genuine, signature="")) == "the answer is not signed"


def test_unknown_key_is_refused() -> None:
    with pytest.raises(KeyUnknown):
        judge_release(REGISTRY.release(3, key=Key()))


def test_unsafe_value_is_refused_despite_a_valid_signature() -> None:
    assert "retry.max_retries is 11" in get_refusal_reason(REGISTRY.release(3, retry={"max_retries": 11}))


def test_release_of_another_integration_is_refused() -> None:
    assert "settings of other" in get_refusal_reason(REGISTRY.release(3, integration="other"))


ALTERED = {
    "marked as weak (nginx)": lambda etag: f"W/{etag}",
    "marked as compressed (Apache)": lambda etag: f'{etag[:-1]}-gzip"',
    "removed (Envoy)": lambda etag: "",
    "made by a proxy": lambda etag: '"5f3c-61a"',
    "of another release": lambda etag: f'"2-{"0" * 64}"',
}


@pytest.mark.parametrize("altered", ALTERED.values(), ids=ALTERED)
def test_etag_altered_by_a_proxy_is_tolerated(altered: Callable[[str], str]) -> None:
    release = REGISTRY.release(3)
    accepted = judge_release(replace(release, etag=altered(release.etag)))
    assert (accepted.settings.release, accepted.etag) == (3, release.etag)
    forged = replace(release, etag=altered(release.etag), body=release.body.replace(b"5000", b"5001"))
    with pytest.raises(Refused):
        judge_release(forged)


def test_refused_release_has_its_number_without_an_etag() -> None:
    with pytest.raises(Refused) as caught:
        judge_release(replace(REGISTRY.release(3, retry={"max_retries": 11}), etag=""))
    assert caught.value.release == 3


def test_lower_release_number_is_refused_unless_the_epoch_rose() -> None:
    current = judge_release(REGISTRY.release(5))
    assert get_refusal_reason(REGISTRY.release(4), current) == "release 4 is before 5, which is held"
    assert judge_release(REGISTRY.release(4, epoch=2), current).settings.release == 4
    assert judge_release(REGISTRY.release(6), current).settings.release == 6
    assert "epoch 1 is before 2" in get_refusal_reason(REGISTRY.release(9), judge_release(REGISTRY.release(5, epoch=2)))


def test_other_body_under_the_same_number_is_refused() -> None:
    current = judge_release(REGISTRY.release(5))
    assert judge_release(REGISTRY.release(5), current) == current
    assert "another body under the number 5" in get_refusal_reason(
        REGISTRY.release(5, retry={"max_retries": 1}), current
    )


def test_the_environment_of_a_running_process_does_not_change() -> None:
    current = judge_release(REGISTRY.release(5))
    assert (
        get_refusal_reason(REGISTRY.release(6, environment="staging"), current) == "these are the settings of staging"
    )


def test_server_replaces_stored_settings_of_another_environment_or_registry() -> None:
    stored = judge_release(REGISTRY.release(5), source="last known good")
    assert judge_release(REGISTRY.release(2, environment="staging"), stored).settings.release == 2
    assert judge_release(REGISTRY.release(2), stored, origin="https://other.example").settings.release == 2


def test_signed_body_with_a_wrong_shape_is_refused() -> None:
    document = json.loads(REGISTRY.release(3).body) | {"contracts": None, "release": 3}
    assert judge_release(REGISTRY.signed(document)).settings.contracts == {}
    assert "contracts is not an object" in get_refusal_reason(REGISTRY.signed(document | {"contracts": [1]}))
