"""Pages that edit or delete a sent comment, and list its versions."""

from django import forms
from django.http import HttpResponse
from django.shortcuts import get_object_or_404, redirect, render
from django.urls import reverse
from django.views.decorators.http import require_safe

from console.current_user import get_user
from console.forms import edit_pages, form_pages
from console.forms.form_pages import FormData, Link
from console.requests import PageRequest
from registry.access import permissions
from registry.models import Comment
from registry.review import comment_versions, threads

LEAD = "Auditors can still read the earlier text, and e-mails that were sent keep it."


class TextForm(forms.Form):
    text = forms.CharField(label="Comment", widget=forms.Textarea({"rows": 6, "autofocus": True}))


def edit(request: PageRequest, slug: str, key: int) -> HttpResponse:
    comment, by = _get_comment(slug, key), get_user(request)
    comment_versions.require_writer(comment, by)
    thread_link = _link_thread(request, comment)

    def submit(typed: FormData) -> HttpResponse:
        comment_versions.edit(comment, text=typed["text"], by=by)
        return redirect(thread_link.url)

    def lock(_: FormData) -> Comment:
        threads.lock_thread(comment.thread)
        return _get_comment(slug, key)

    context = {"title": "Edit your comment", "lead": LEAD, "crumb": thread_link}
    return edit_pages.handle(
        request,
        form_pages.TEMPLATE,
        TextForm,
        submit,
        lambda: context,
        row=comment,
        build_initial=lambda current: {"text": current.current_text},
        lock=lock,
    )


def delete(request: PageRequest, slug: str, key: int) -> HttpResponse:
    comment, by = _get_comment(slug, key), get_user(request)
    comment_versions.require_writer(comment, by)
    thread_link = _link_thread(request, comment)

    def submit(_: FormData) -> HttpResponse:
        comment_versions.delete(comment, by=by)
        return redirect(thread_link.url)

    lead = f"This doesn't resolve the thread. {LEAD}"
    context = {
        "title": "Delete your comment?",
        "lead": lead,
        "crumb": thread_link,
        "button": "Delete",
        "is_danger": True,
    }
    return form_pages.handle(request, form_pages.TEMPLATE, forms.Form, submit, lambda: context)


@require_safe
def list_versions(request: PageRequest, slug: str, key: int) -> HttpResponse:
    comment = _get_comment(slug, key)
    context = {
        "comment": comment,
        "crumb": _link_thread(request, comment),
        "shows_texts": permissions.may_read_originals(get_user(request)),
    }
    return render(request, "console/review/comment_versions.html", context)


def _get_comment(slug: str, key: int) -> Comment:
    comments = Comment.objects.with_changes().select_related("by", "thread__revision__integration")
    return get_object_or_404(comments, pk=key, thread__revision__integration__slug=slug)


def _link_thread(request: PageRequest, comment: Comment) -> Link:
    integration = comment.thread.revision.integration
    page = "review" if request.GET.get("page") == "review" else "design"
    return Link(integration.name, reverse(page, args=[integration.slug], fragment=f"thread-{comment.thread_id}"))
