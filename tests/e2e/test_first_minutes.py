"""From an empty registry to served settings in a real browser, counting the forms that it takes."""

import re
import subprocess
import sys
from contextlib import ExitStack
from urllib.parse import urlsplit

import pytest
from playwright.sync_api import expect

from registry.services.set_up import organisation
from tests.console.accounts.steps import get_mailed_link
from tests.e2e.conftest import PROJECT, WatchedContext
from tests.server.test_supervise import Registry

pytestmark = pytest.mark.browser
PASSWORD = "correct horse battery"
ADDRESS = "/integrations/web-shop-to-stripe"


@pytest.fixture
def forms():
    """The addresses of the forms that were sent. The editor counts once."""
    return []


@pytest.fixture
def join(browser, forms):
    """`join(url, link)` opens an invitation in a new window, chooses a password, and returns the page."""

    def count_form(request):
        if request.method != "POST" or request.redirected_from:
            return
        path = urlsplit(request.url).path
        if "/edit/" not in path:
            forms.append(path)
        elif "editor" not in forms:
            forms.append("editor")

    def accept_invitation(url, link):
        page = windows.enter_context(WatchedContext(browser, base_url=url)).new_page()
        page.on("request", count_form)
        page.goto(link[link.index("/sign-in/") :])
        page.get_by_label("New password", exact=True).fill(PASSWORD)
        page.get_by_label("Repeat the new password").fill(PASSWORD)
        page.get_by_role("button", name="Set password and sign in").click()
        expect(page.get_by_text("Your account is ready.")).to_be_visible()
        return page

    with ExitStack() as windows:
        yield accept_invitation


@pytest.fixture
def empty_registry(tmp_path):
    registry = Registry(tmp_path)
    registry.create_tables()
    yield registry
    registry.kill_remaining()


def set_up(page, mode):
    page.get_by_label("Organisation").fill("Acme")
    page.get_by_label("Your full name").fill("Ada Adams")
    page.get_by_label(mode).check()
    page.get_by_role("button", name="Set up").click()
    expect(page.get_by_role("heading", name="Set up Acme")).to_be_visible()


def write_record(page):
    page.get_by_role("link", name="Create the first integration").click()
    page.get_by_label("Consumer", exact=True).fill("Web shop")
    page.get_by_label("Consumer's team").fill("Shop")
    page.get_by_label("Provider", exact=True).fill("Stripe")
    page.get_by_label("Another company runs the provider").check()
    page.get_by_role("button", name="Create draft 0.1").click()
    page.locator("[name='overview.purpose']").fill("Take payments for orders.")
    page.locator("[name='overview.criticality']").select_option("low")
    page.keyboard.press("Control+s")
    expect(page.locator("#state .when-saved")).to_be_visible()


def submit_and_sign(page, button):
    justifications = page.locator("textarea[name^='why:']").all()
    assert len(justifications) <= 7, "with the eight other fields, a first record takes more than 15"
    for justification in justifications:
        justification.fill("Follows in the next version.")
    page.get_by_label("What changed, and why").fill("The first version.")
    page.get_by_label("Confirm with your password").fill(PASSWORD)
    page.get_by_role("button", name=button).click()
    expect(page).to_have_url(re.compile(r"/review/\?signed=author"))


def connect(page):
    """Issue a token, and return the lines for the shell."""
    page.get_by_role("link", name="Connect a service").click()
    page.get_by_role("button", name="Issue a token").click()
    expect(page.get_by_text("Copy it now")).to_be_visible()
    return page.locator("#curl").inner_text()


def run_in_shell(lines, *arguments):
    command = ["sh", "-ec", lines, *arguments]
    return subprocess.run(command, capture_output=True, text=True, check=True, timeout=60, cwd=PROJECT).stdout


def invite(page, name, access):
    """Invite someone, and return the link in their e-mail."""
    page.goto("/people/invite/")
    page.get_by_label("Full name").fill(name)
    page.get_by_label("E-mail address").fill(f"{name.split()[0].lower()}@example.com")
    page.get_by_label("Username").fill(name.split()[0].lower())
    page.locator(access).check()
    page.get_by_role("button", name="Send invitation").click()
    expect(page).to_have_url(re.compile("/people/$"))
    return get_mailed_link()


def sign_from_inbox(page, button):
    page.goto("/")
    page.get_by_role("link", name="Web shop to Stripe").click()
    page.get_by_label("Confirm with your password").fill(PASSWORD)
    page.get_by_role("button", name=button).click()
    expect(page).to_have_url(re.compile(r"\?signed="))


def test_one_person_is_served_after_one_command_and_six_forms(
    empty_registry, join, forms, list_layout_problems, picture
):
    url = f"http://127.0.0.1:{empty_registry.port}"
    link = re.findall(rf"{url}/sign-in/invitation/\S+", empty_registry.start())[0]
    page = join(url, link)
    assert list_layout_problems(page, "/set-up/", "first-set-up") == {}
    set_up(page, "Alone, for trying it out")
    assert list_layout_problems(page, "/", "first-inbox") == {}
    write_record(page)
    page.goto(f"{ADDRESS}/submit/")
    submit_and_sign(page, "Sign and approve alone")
    expect(page.get_by_text("by its author alone")).to_be_visible()
    shell = connect(page)
    picture(page, "first-token")
    assert run_in_shell(shell).startswith("HTTP/1.1 200")
    assert len(forms) == 6, forms

    python = page.locator("#python").inner_text() + "\nprint(client.build_request('GET', 'https://example.com').method)"
    assert run_in_shell(f'{shell}\nPYTHONPATH=sdk/python/src "$0" -c "$1"', sys.executable, python).endswith("GET\n")
    assert list_layout_problems(page, f"{ADDRESS}/live/connect/", "first-connect") == {}


def test_three_people_of_one_team_approve_an_outside_provider(
    transactional_db, live_server, settings, join, forms, list_layout_problems, picture
):
    settings.PUBLIC_URL = live_server.url
    ada = join(live_server.url, organisation.invite_first_administrator())
    set_up(ada, "The document's five roles")
    write_record(ada)
    bob = join(live_server.url, invite(ada, "Bob Brown", "[name=leads][value=shop]"))
    eve = join(live_server.url, invite(ada, "Eve Evans", "[name=roles][value=approvers]"))

    assert list_layout_problems(ada, f"{ADDRESS}/submit/", "first-shortage") == {}
    expect(ada.get_by_text("Platform/infra: no one is left who can sign.")).to_be_visible()
    ada.get_by_role("link", name="add a rule that these people can meet").click()
    ada.get_by_role("button", name="Save").click()
    expect(ada.get_by_text("rule “Integrations with stripe”")).to_be_visible()
    expect(ada.get_by_text("can't finish")).to_have_count(0)
    submit_and_sign(ada, "Sign and submit for review")

    assert list_layout_problems(bob, f"{ADDRESS}/review/", "first-both-sides") == {}
    sign_from_inbox(bob, "Sign as consumer and provider team lead")
    sign_from_inbox(eve, "Sign and approve 1.0")
    ada.reload()
    assert run_in_shell(connect(ada)).startswith("HTTP/1.1 200")
    assert len(forms) == 13, forms
    assert list_layout_problems(ada, "/organisation/", "first-organisation") == {}
    assert list_layout_problems(ada, "/integrations/new/", "first-new") == {}
