"""The switches for the behaviour of releases 0.4.0 and 0.6.0. All users can read what they do."""

from django.contrib import messages
from django.http import HttpResponse
from django.shortcuts import redirect, render
from django.views.decorators.http import require_POST, require_safe

from console.current_user import get_user
from console.requests import PageRequest
from registry.access import permissions
from registry.models import Compatibility
from registry.services.set_up import compatibility

PAGES = {"0.4.0": ("Compatibility with 0.4.0", "compatibility"), "0.6.0": ("Defaults of 0.6.0", "earlier-defaults")}


def list_switches() -> list[tuple[str, str, bool]]:
    """Return the title, the name of the page and the state of each switch that concerns this installation."""
    return [(*PAGES[release], is_on) for release, is_on in compatibility.list_offered_switches().items()]


@require_safe
def show(request: PageRequest) -> HttpResponse:
    context = {"is_on": Compatibility.is_on(), "may_manage": permissions.may_manage_catalog(get_user(request))}
    return render(request, "console/set_up/compatibility.html", context)


@require_POST
def turn_on(request: PageRequest) -> HttpResponse:
    compatibility.switch(follows_0_4=True, by=get_user(request))
    messages.success(request, "Compatibility with 0.4.0 is turned on.")
    return redirect("compatibility")


@require_POST
def turn_off(request: PageRequest) -> HttpResponse:
    compatibility.switch(follows_0_4=False, by=get_user(request))
    messages.success(request, "Compatibility with 0.4.0 is turned off.")
    return redirect("compatibility")


@require_safe
def show_defaults(request: PageRequest) -> HttpResponse:
    may_manage = permissions.may_manage_catalog(get_user(request))
    context = {"is_on": Compatibility.has_defaults_of_0_6(), "may_manage": may_manage}
    return render(request, "console/set_up/earlier_defaults.html", context)


@require_POST
def turn_defaults_on(request: PageRequest) -> HttpResponse:
    compatibility.switch_defaults(follows_0_6=True, by=get_user(request))
    messages.success(request, "The defaults of 0.6.0 are turned on.")
    return redirect("earlier-defaults")


@require_POST
def turn_defaults_off(request: PageRequest) -> HttpResponse:
    compatibility.switch_defaults(follows_0_6=False, by=get_user(request))
    messages.success(request, "The defaults of 0.6.0 are turned off.")
    return redirect("earlier-defaults")
