"""The actions that change causes."""

from django.contrib import messages
from django.http import HttpResponse
from django.shortcuts import get_object_or_404, redirect
from django.views.decorators.http import require_POST

from console.current_user import get_user
from console.forms.action_forms import ActionForm, NumberField
from console.requests import PageRequest
from registry.dead_letters import causes
from registry.models import DeadLetterSource


class CauseForm(ActionForm):
    group = NumberField()


class MergeForm(CauseForm):
    into = NumberField()


@require_POST
def merge(request: PageRequest, source: int) -> HttpResponse:
    groups, typed = _get_source(source).groups, MergeForm.read(request)
    target = get_object_or_404(groups, pk=typed["into"])
    causes.merge(get_object_or_404(groups, pk=typed["group"]), target, by=get_user(request))
    messages.success(request, "Merged. New messages of either cause appear here.")
    return redirect("cause", source, target.pk)


@require_POST
def separate(request: PageRequest, source: int) -> HttpResponse:
    group = get_object_or_404(_get_source(source).groups, pk=CauseForm.read(request)["group"])
    causes.separate(group, by=get_user(request))
    return redirect("source", source)


@require_POST
def regroup(request: PageRequest, source: int) -> HttpResponse:
    causes.regroup(_get_source(source), by=get_user(request))
    return redirect("source", source)


def _get_source(key: int) -> DeadLetterSource:
    return get_object_or_404(DeadLetterSource.objects.with_related(), pk=key)
