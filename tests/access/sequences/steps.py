"""Gives and takes access in the registry and in the model alike."""

from dataclasses import dataclass
from datetime import timedelta
from random import Random

from django.test import Client
from django.utils import timezone

from registry.accounts import single_sign_on
from registry.accounts.identities import Identity
from registry.models import Person, Token
from tests.access.sequences.model import ROLES, TEAMS, Account
from tests.console.accounts.steps import NEW_PASSWORD_FORM, get_mailed_link
from tests.console.browsing import edit, sign_in

OIDC_GROUPS = {"board": ["role:approvers"], "audit": ["role:auditors"], "guests": ["external"]}
JSON = "application/json"


def load_person(account):
    return Person.objects.get(username=account.username)


def find_token(secret):
    return Token.objects.get(prefix=secret.split("_")[1])


@dataclass
class Steps:
    accounts: list[Account]
    console: Client
    api: Client
    """`console` and `api` are signed in as an administrator whose own access no step changes."""
    random: Random

    def post(self, account, page, fields=None):
        response = self.console.post(f"/people/{load_person(account).pk}/{page}", fields or {})
        assert response.status_code == 302, page

    def patch(self, path, **fields):
        response = self.api.patch(f"/api/v1/{path}", fields, JSON)
        assert response.status_code == 200, response.json()

    def save_access(self, account):
        fields = {"roles": sorted(account.roles), "teams": sorted(account.teams), "leads": sorted(account.leads)}
        flags = {"is_external": "on"} if account.is_external else {}
        assert edit(self.console, f"/people/{load_person(account).pk}/", fields | flags).status_code == 302

    def toggle_role(self, account):
        account.set_roles(account.roles ^ {self.random.choice([*ROLES, *sorted(account.roles)])})
        if self.random.random() < 0.5:
            self.save_access(account)
        else:
            self.patch(f"people/{account.username}", roles=sorted(account.roles))

    def toggle_external(self, account):
        account.is_external = not account.is_external
        self.save_access(account)

    def toggle_team(self, account):
        team = self.random.choice([*TEAMS, *sorted(account.teams)])
        account.teams ^= {team}
        account.leads = (account.leads | self.random.choice([{team}, set()])) & account.teams
        leads = [other.username for other in self.accounts if team in other.leads]
        members = [other.username for other in self.accounts if team in other.teams - other.leads]
        self.patch(f"teams/{team}", leads=leads, members=members)

    def follow_provider(self, account):
        if not account.is_active:
            return
        groups = self.random.sample(sorted(OIDC_GROUPS), 1)
        claims = {"iss": "https://id.example.com", "sub": account.username, "groups": groups}
        single_sign_on.connect(Identity(claims, timezone.now()), by=load_person(account))
        account.roles -= {"approvers", "auditors"}
        account.roles |= {"board": {"approvers"}, "audit": {"auditors"}, "guests": set()}[groups[0]]
        account.is_external |= groups == ["guests"]

    def pause_or_resume(self, account):
        account.is_active = not account.is_active
        self.patch(f"people/{account.username}", is_active=account.is_active)

    def deactivate_and_reactivate(self, account):
        self.post(account, "deactivate/")
        valid = [secret for secret, is_revoked in account.tokens.items() if not is_revoked]
        kept = valid[: self.random.randrange(2)]
        self.post(account, "reactivate/", {"kept_tokens": [find_token(secret).pk for secret in kept]})
        account.is_active = True
        account.tokens = {secret: secret not in kept for secret in account.tokens}

    def invite_again(self, account):
        if not account.is_active:
            return
        page, answer = self.random.choice([("lost-device/", ""), ("invite/", "revoke"), ("invite/", "keep")])
        old_session = sign_in(load_person(account))
        self.post(account, page, {"tokens": answer})
        assert old_session.get("/account/").status_code == 302
        assert Client().post(get_mailed_link(), NEW_PASSWORD_FORM).status_code == 302
        if answer != "keep":
            account.tokens = dict.fromkeys(account.tokens, True)

    def issue_token(self, account):
        if account.is_active:
            fields = {"personal-name": "Laptop", "personal-days": "90"}
            page = sign_in(load_person(account)).post("/account/tokens/personal/", fields)
            account.tokens[page.context["plain"]] = False

    def revoke_token(self, account):
        for secret, is_revoked in account.tokens.items():
            if not is_revoked:
                self.post(account, "end/", {"kind": "tokens", "key": find_token(secret).pk})
                account.tokens[secret] = True
                return

    def delegate(self, account):
        other = self.random.choice(self.accounts)
        today = timezone.now().date()
        period = {"away-starts_on": today, "away-ends_on": today + timedelta(days=3), "away-reason": "Holiday"}
        response = sign_in(load_person(account)).post(
            "/account/away/", {"away-delegate": load_person(other).pk} | period
        )
        if response.get("Location") == "/account/":
            other.signs_for.append(account)

    def take_one(self):
        changes = [self.toggle_role, self.toggle_role, self.toggle_team, self.toggle_external, self.delegate]
        others = [self.follow_provider, self.pause_or_resume, self.deactivate_and_reactivate, self.invite_again]
        step = self.random.choice([*changes, *changes, *others, self.issue_token, self.revoke_token])
        account = self.random.choice(self.accounts)
        step(account)
        return step.__name__, account
