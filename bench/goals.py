"""Says which results of a benchmark miss its goal."""


def name_misses(ratios: dict[str, float], goal: float) -> str:
    names = [name for name, ratio in ratios.items() if round(ratio, 2) > goal]
    if not names:
        return f"All meet the goal of {goal}."
    return f"The goal of {goal} is missed by: {'; '.join(names)}."
