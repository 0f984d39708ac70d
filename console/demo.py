"""The demo's panel, which breaks and fixes its services. It doesn't exist outside the demo."""

from typing import Any

import redis
from django.conf import settings
from django.http import Http404, HttpResponse
from django.shortcuts import redirect, render
from django.views.decorators.http import require_http_methods

from console.current_user import get_user
from console.forms.action_forms import ActionForm, TextField
from console.requests import PageRequest
from registry.demo import files, switchboard
from registry.demo.access_file import build_url
from registry.support.errors import Conflict, NotAllowed


class SwitchForm(ActionForm):
    def __init__(self, *args: Any) -> None:
        super().__init__(*args)
        self.fields.update({part: TextField() for part in switchboard.MODES})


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
    for part, mode in SwitchForm.read(request).items():
        if mode in switchboard.MODES[part]:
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
