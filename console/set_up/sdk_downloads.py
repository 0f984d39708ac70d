"""The packages of the SDKs. Like the manual, they need no account, so that no token ends up in a lock file."""

import hashlib

from django.http import HttpRequest, HttpResponse
from django.http.response import HttpResponseBase
from django.urls import reverse
from django.utils.cache import get_conditional_response
from django.views.decorators.http import require_safe

from registry.support.sdk_packages import Package, list_packages


@require_safe
def send_package(request: HttpRequest, file_name: str) -> HttpResponseBase:
    packages = {package.file_name: package for package in list_packages().values()}
    if file_name not in packages:
        lines = ["This registry only serves the SDKs of its own version:", *map(build_path, packages.values()), ""]
        return HttpResponse("\n".join(lines), content_type="text/plain; charset=utf-8", status=404)
    package = packages[file_name]
    content = package.build()
    etag = f'"{hashlib.sha256(content).hexdigest()}"'
    headers = {"ETag": etag, "Cache-Control": "no-cache", "Content-Disposition": f'attachment; filename="{file_name}"'}
    response = HttpResponse(content, content_type=package.media_type, headers=headers)
    return get_conditional_response(request, etag=etag, response=response) or response


def build_path(package: Package) -> str:
    return reverse("sdk-package", args=[package.file_name])
