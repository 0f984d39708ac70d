"""How many instances get a new version first."""

from registry.delivery.rollouts import compute_share


def test_a_share_is_rounded_up_and_leaves_an_instance_to_compare_with() -> None:
    assert [compute_share(instances, 10) for instances in (0, 1, 2, 30, 31)] == [0, 0, 1, 3, 4]
