"""Says what an approval does in the environments, in sentences that are equal for equal effects."""

from registry.releases.forecasts import Forecast
from registry.releases.plans.notes import list_notes


def describe_forecast(forecast: Forecast) -> list[str]:
    sentences = [f"A contract has no URL in {environment.name}." for _, environment in forecast.missing_urls]
    for plan in forecast.notable:
        approval, *others = list_notes(plan)
        # The environment serves an older version, so the approval also brings it earlier changes.
        is_catching_up = plan.is_behind and plan.makes_release
        if approval.is_warning or is_catching_up:
            sentences.append(str(approval))
        for change in plan.changes if is_catching_up and plan.before.revision else ():
            sentences.append(f"In {plan.environment.name}, {change.label}: {change.before_text} → {change.after_text}")
        sentences += map(str, others)
    if forecast.needs_confirmation:
        sentences.append("The last signature confirms that on the record's own page.")
    return list(dict.fromkeys(sentences))
