"""Recognizes the reload of a page that answered a form. A page with a new secret can't redirect to prevent that."""

import hashlib

from console.requests import PageRequest

_LAST_FORM = "last_form_with_a_secret"
NOTICE = "The token was already issued, and isn't shown again. If you didn't copy it, issue another."


def is_resent(request: PageRequest) -> bool:
    """Remember the form, and return whether it is the one before. The CSRF field differs on every rendered page."""
    if "csrfmiddlewaretoken" not in request.POST:
        return False
    digest = hashlib.sha256(f"{request.path}?{request.POST.urlencode()}".encode()).hexdigest()
    last_digest: str = request.session.get(_LAST_FORM, "")
    request.session[_LAST_FORM] = digest
    return digest == last_digest
