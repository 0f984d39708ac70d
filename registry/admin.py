"""Django's admin, which only displays a few tables."""

from django.contrib import admin
from django.db import models
from django.http import HttpRequest
from django.urls import URLPattern, URLResolver, re_path
from django.views.generic import RedirectView

from registry.access import permissions
from registry.models import ChainHead, Event, OutboxMessage, Person, Release
from registry.review import log_reading


class Site(admin.AdminSite):
    site_header = site_title = "Integration registry"

    def has_permission(self, request: HttpRequest) -> bool:
        return isinstance(request.user, Person) and permissions.may_open_admin(request.user)

    def get_urls(self) -> list[URLPattern | URLResolver]:
        return [
            re_path(r"^registry/person/(?P<key>[0-9]+)/", RedirectView.as_view(pattern_name="person")),
            re_path(r"^(?:auth|registry/person)/", RedirectView.as_view(pattern_name="people")),
            *super().get_urls(),
        ]


site = Site()


class ReadOnlyAdmin(admin.ModelAdmin):  # type: ignore[type-arg]
    """Displays rows without allowing changes. The database refuses most of them anyway."""

    def has_add_permission(self, request: HttpRequest, obj: models.Model | None = None) -> bool:
        return False

    def has_change_permission(self, request: HttpRequest, obj: models.Model | None = None) -> bool:
        return False

    def has_delete_permission(self, request: HttpRequest, obj: models.Model | None = None) -> bool:
        return False


@admin.register(Event, site=site)
class EventAdmin(ReadOnlyAdmin):
    list_display = ("id", "at", "actor_name", "kind", "subject")
    list_filter = ("kind",)
    show_full_result_count = False

    def get_object(self, request: HttpRequest, object_id: str, from_field: str | None = None) -> Event | None:
        event = super().get_object(request, object_id, from_field)
        assert isinstance(request.user, Person)
        return next(log_reading.prepare([event], request.user)) if event else None


@admin.register(OutboxMessage, site=site)
class OutboxMessageAdmin(ReadOnlyAdmin):
    list_display = ("id", "kind", "created_at", "delivered_at", "given_up_at", "attempts", "last_error")


@admin.register(Release, ChainHead, site=site)
class OtherAdmin(ReadOnlyAdmin):
    pass
