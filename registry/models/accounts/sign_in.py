"""Second factors and browser sessions of users."""

from django.db import models
from django.db.models import Q
from django.utils import timezone

from .people import Person


class AuthenticatorApp(models.Model):
    """An app that shows time-based one-time codes (TOTP)."""

    person = models.OneToOneField(Person, on_delete=models.CASCADE, related_name="+")
    sealed_secret = models.BinaryField()
    last_step = models.BigIntegerField()
    """The time step of the last accepted code. Only later codes are accepted, so that each works once."""
    created_at = models.DateTimeField(default=timezone.now)


class Passkey(models.Model):
    """The public part of a WebAuthn credential."""

    person = models.ForeignKey(Person, on_delete=models.CASCADE, related_name="+")
    name = models.CharField(max_length=100)
    credential_id = models.BinaryField(unique=True)
    credential = models.BinaryField()
    counter = models.BigIntegerField()
    """How often the device says that it has signed. Synchronized passkeys always say 0."""
    created_at = models.DateTimeField(default=timezone.now)
    last_used_at = models.DateTimeField(null=True)

    class Meta:
        ordering = ("id",)

    def __str__(self) -> str:
        return self.name


class RecoveryCode(models.Model):
    """The hash of an unused code that replaces a lost second factor."""

    person = models.ForeignKey(Person, on_delete=models.CASCADE, related_name="+")
    digest = models.CharField(max_length=64)


class SignIn(models.Model):
    """Who started a browser session, how, and from where."""

    class Method(models.TextChoices):
        PASSWORD = "password", "Password"
        SECOND_FACTOR = "second_factor", "Password and second factor"
        PASSKEY = "passkey", "Passkey"
        SSO = "sso", "Single sign-on"

    person = models.ForeignKey(Person, on_delete=models.CASCADE, related_name="+")
    # Not a foreign key: Django replaces and deletes sessions without knowing this table.
    session_key = models.CharField(max_length=40, unique=True)
    method = models.CharField(max_length=20, choices=Method)
    ip = models.CharField(max_length=45, blank=True)
    user_agent = models.CharField(max_length=300, blank=True)
    created_at = models.DateTimeField(default=timezone.now)

    class Meta:
        ordering = ("-id",)
        constraints = (
            models.CheckConstraint(
                condition=Q(method__in=["password", "second_factor", "passkey", "sso"]), name="sign_in_method_known"
            ),
        )


class ProviderAnswer(models.Model):
    """What the identity provider last sent about one user, and what the registry made of it."""

    subject = models.CharField(max_length=300, unique=True)
    """Empty for an error that came before the provider named a user."""
    name = models.CharField(max_length=300, blank=True)
    claims = models.JSONField(default=list)
    """Pairs of a claim's path and its value as text."""
    refusal = models.TextField(blank=True)
    notes = models.JSONField(default=list)
    at = models.DateTimeField(default=timezone.now)

    class Meta:
        indexes = (models.Index(fields=("at",), name="provider_answer_by_time"),)

    def __str__(self) -> str:
        return self.name or self.subject


class FormerIdentity(models.Model):
    """A link to single sign-on that was removed. It lets nobody in, and keeps its identity from a second account."""

    person = models.ForeignKey("registry.Person", on_delete=models.CASCADE, related_name="former_identities")
    provider = models.TextField()
    uid = models.TextField()
    needs_group = models.BooleanField()
    """Whether the account only exists because its person was in a mapped group."""

    class Meta:
        constraints = (models.UniqueConstraint(fields=("provider", "uid", "person"), name="former_identity_once"),)
