"""What the registry says of one promise where a release is served."""

from django.utils import timezone

from registry.models import Integration
from registry.monitoring.promises.evidence import load_evidence
from registry.monitoring.promises.listing import check_promises


def find_promise(release, kind):
    [evidence] = load_evidence(Integration.objects.all(), release.environment).values()
    [promise] = [
        promise for promise in check_promises(evidence.record, evidence, timezone.now()) if promise.kind == kind
    ]
    return promise.state, promise.evidence
