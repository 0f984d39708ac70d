"""Recognizes the reload of a page that answered a form. A page with a new secret can't redirect to prevent that."""

import hashlib

from console.requests import PageRequest

_LAST_FORM = "last_form_with_a_secret"
NOTICE = "The token was already issued, and isn't shown again. If you didn't copy it, issue another."


def is_resent(request: PageRequest) -> bool:
    """Remember the form, and return whether it is the one before. The CSRF field differs on every rendered page."""
    was_answered = is_remembered(request)
    remember(request)
    return was_answered


def remember(request: PageRequest) -> None:
    request.session[_LAST_FORM] = _compute_digest(request)


def is_remembered(request: PageRequest) -> bool:
    return "csrfmiddlewaretoken" in request.POST and request.session.get(_LAST_FORM) == _compute_digest(request)


def _compute_digest(request: PageRequest) -> str:
    """Hash the form without its password. The session must not hold a fast hash of a password."""
    fields = [(name, values) for name, values in request.POST.lists() if name != "password"]
    return hashlib.sha256(ascii((request.path, fields)).encode()).hexdigest()
