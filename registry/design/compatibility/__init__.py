"""Judges whether a new version of an API or event breaks those who rely on the old one. Pure functions."""

from .effects import Effect, find_worst, merge, to_key
from .graphql import GraphqlApi, compare_graphql
from .http import HttpApi, compare_http
from .messages import MessageApi, compare_messages
from .protobuf import ProtoApi, compare_proto

Interface = HttpApi | MessageApi | ProtoApi | GraphqlApi


def compare(old: Interface, new: Interface) -> list[Effect]:
    """Return every change once, with its verdict and the operations or events that it reaches."""
    if isinstance(old, HttpApi) and isinstance(new, HttpApi):
        return merge(compare_http(old, new))
    if isinstance(old, MessageApi) and isinstance(new, MessageApi):
        return merge(compare_messages(old, new))
    if isinstance(old, ProtoApi) and isinstance(new, ProtoApi):
        return merge(compare_proto(old, new))
    if isinstance(old, GraphqlApi) and isinstance(new, GraphqlApi):
        return merge(compare_graphql(old, new))
    return [Effect("not_compared", "Description", "the format changed", "Different formats can't be compared")]
