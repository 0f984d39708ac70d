"""The demo's panel, which breaks and fixes its services. It doesn't exist outside the demo."""

import redis
from django.conf import settings
from django.http import Http404, HttpResponse
from django.shortcuts import redirect, render
from django.views.decorators.http import require_http_methods

from console.current_user import get_user
from console.requests import PageRequest
from registry.demo import files, switchboard
from registry.demo.access_file import build_url
from registry.support.errors import Conflict, NotAllowed


@require_http_methods(["GET", "HEAD", "POST"])
def panel(request: PageRequest) -> HttpResponse:
    if not settings.IS_DEMO:
        raise Http404
    if get_user(request).is_external:
        raise NotAllowed("External people can't open the demo panel.", "Sign in as ops.")
    try:
        with redis.Redis.from_url(build_url(), socket_connect_timeout=2, socket_timeout=2) as client:
            return _switch(request, client) if request.method == "POST" else _show(request, client)
    except redis.RedisError:
        raise Conflict("The demo's services can't be reached, because Valkey is down.", "Try again shortly.") from None


def _switch(request: PageRequest, client: redis.Redis) -> HttpResponse:
    for part, modes in switchboard.MODES.items():
        if (mode := request.POST.get(part, "")) in modes:
            switchboard.set_mode(client, part, mode)
    return redirect("demo")


def _show(request: PageRequest, client: redis.Redis) -> HttpResponse:
    context = {
        "modes": switchboard.MODES,
        "current_modes": {part: switchboard.get_mode(client, part) for part in switchboard.MODES},
        "status": switchboard.load_status(client),
        "password": files.load_password(),
    }
    return render(request, "console/demo/panel.html", context)
