"""Which contracts have metrics: those of the served design, and earlier ones that services still call.

A name that was never released has none, so that the number of time series is bounded.
"""


def build_is_served(row: str) -> str:
    """Return an SQL condition: whether the environment's newest release has the contract of `row`.

    `row` is a table with the columns `integration_id`, `environment_id` and `contract`.
    """
    return f"""EXISTS (
        SELECT FROM registry_indexedcontract designed
        WHERE designed.name = {row}.contract AND designed.revision_id = (
            SELECT release.revision_id FROM registry_release release
            WHERE release.integration_id = {row}.integration_id AND release.environment_id = {row}.environment_id
            ORDER BY release.number DESC LIMIT 1
        )
    )"""  # noqa: S608


def build_was_called(row: str) -> str:
    """Return an SQL condition: whether the contract of `row` was called since the parameter `called_since`.

    Only contracts that were released have rows of daily traffic.
    """
    return f"""EXISTS (
        SELECT FROM registry_trafficday called
        WHERE called.integration_id = {row}.integration_id AND called.environment_id = {row}.environment_id
            AND called.contract = {row}.contract AND called.last_minute >= %(called_since)s
    )"""
