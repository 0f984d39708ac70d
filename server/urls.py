"""The URLs of the console, the API and the operational endpoints."""

from django.http import HttpResponsePermanentRedirect
from django.templatetags.static import static
from django.urls import include, path
from django.views.generic import RedirectView

from console.accounts import sign_in
from registry import admin

urlpatterns = [
    path("admin/login/", sign_in.admin_sign_in),
    path("admin/password_change/", RedirectView.as_view(pattern_name="password-change")),
    path("admin/", admin.site.urls),
    # Browsers request this file on pages that do not name an icon, such as those of the admin.
    path("favicon.ico", lambda request: HttpResponsePermanentRedirect(static("icon.svg"))),
    path("", include("api.urls")),
    path("", include("console.urls")),
]

handler400 = "console.error_pages.handle_bad_request"
handler403 = "console.error_pages.handle_forbidden"
handler404 = "console.error_pages.handle_not_found"
handler500 = "console.error_pages.handle_server_error"
