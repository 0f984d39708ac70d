"""The forms for signing in, and for passwords and second factors."""

from typing import Any

from django import forms
from django.conf import settings
from django.contrib.auth.forms import UsernameField


def _build_password_field(label: str, autocomplete: str, help_text: str = "") -> forms.CharField:
    widget = forms.PasswordInput(attrs={"autocomplete": autocomplete})
    return forms.CharField(label=label, strip=False, widget=widget, help_text=help_text)


def _build_code_field(help_text: str, **attrs: object) -> forms.CharField:
    widget = forms.TextInput(attrs={"autocomplete": "one-time-code", "autocapitalize": "none", **attrs})
    return forms.CharField(max_length=40, widget=widget, help_text=help_text)


class SignInForm(forms.Form):
    username = UsernameField(
        label="Username or e-mail address", max_length=254, widget=forms.TextInput(attrs={"autofocus": True})
    )
    password = _build_password_field("Password", "current-password")

    def __init__(self, *args: Any, **kwargs: Any) -> None:
        super().__init__(*args, **kwargs)
        if settings.IS_DEMO and not self.is_bound:
            # The focus would scroll past the demo's ways in.
            del self.fields["username"].widget.attrs["autofocus"]

    def clean(self) -> None:
        # PostgreSQL cannot store NUL characters, so no user has such a name.
        if any(self.has_error(name, "null_characters_not_allowed") for name in self.fields):
            raise forms.ValidationError("Wrong username or password.")


class CodeForm(forms.Form):
    code = _build_code_field("The six digits from your authenticator app, or a recovery code.", autofocus=True)


class EmailForm(forms.Form):
    email = forms.EmailField(label="E-mail address", widget=forms.EmailInput(attrs={"autocomplete": "email"}))


class ConfirmForm(forms.Form):
    password = _build_password_field("Current password", "current-password")


class NewPasswordForm(forms.Form):
    new_password = _build_password_field(
        "New password", "new-password", "At least 8 characters, and not a common password."
    )
    repeated = _build_password_field("Repeat the new password", "new-password")

    def clean(self) -> None:
        if not self.errors and self.cleaned_data["new_password"] != self.cleaned_data["repeated"]:
            self.add_error("repeated", "The two passwords are different.")


class ChangePasswordForm(NewPasswordForm, ConfirmForm):
    pass


class AppForm(ConfirmForm):
    code = _build_code_field("The six digits that the app shows.", inputmode="numeric")
    field_order = ("code", "password")


class PasskeyForm(forms.Form):
    answer = forms.CharField(required=False, widget=forms.HiddenInput)


class NewPasskeyForm(PasskeyForm, ConfirmForm):
    name = forms.CharField(max_length=100, help_text="To tell your passkeys apart, such as Work laptop.")
    field_order = ("name", "password")
