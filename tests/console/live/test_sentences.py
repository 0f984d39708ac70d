"""The sentences of *Live settings* say what the SDKs do where a value is left out."""

import pytest
from django.utils.html import strip_tags

from console.live.sentences import write_sentences


@pytest.mark.parametrize(
    ("jitter", "words"), [(None, "after up to 300"), ("full", "after up to 300"), ("none", "after 300")]
)
def test_a_delay_is_an_upper_limit_unless_jitter_is_off(jitter, words):
    retry = {"max_retries": 1, "delays_ms": [300], "jitter": jitter}
    sentences, _ = write_sentences("retry", retry, {"protocol": "rest"})
    assert words in " ".join(strip_tags(sentences).split())
