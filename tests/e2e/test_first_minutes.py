"""From an empty registry to a first call in a real browser, counting the screens and inputs that it takes."""

import re
import subprocess
import sys
import threading
from contextlib import ExitStack
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import urlsplit

import pytest
from playwright.sync_api import expect

from registry.set_up import organisation
from tests.console.accounts.steps import get_mailed_link
from tests.e2e.conftest import PROJECT, WatchedContext
from tests.e2e.writing import Author
from tests.programs import find_program
from tests.server.supervised import Registry

pytestmark = [pytest.mark.browser, pytest.mark.long("browser")]
PASSWORD = "correct horse battery"
ADDRESS = "/integrations/web-shop-to-stripe"


@pytest.fixture
def screens():
    """The addresses of the pages that were shown, in order. A page that answers its own form counts once."""
    return []


@pytest.fixture
def inputs():
    """The page and name of each field in which something was typed or chosen."""
    return set()


@pytest.fixture
def provider():
    """A server that answers every call, and lists their paths."""

    paths = []

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self):
            paths.append(self.path)
            self.send_response(200)
            self.end_headers()

    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        vars(server)["paths"] = paths
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield server
        server.shutdown()


@pytest.fixture
def join(browser, screens, inputs):
    """`join(url, link)` opens an invitation in a new window, chooses a password, and returns the page."""

    def count_screen(frame):
        path = urlsplit(frame.url).path
        if frame.parent_frame is None and screens[-1:] != [path]:
            screens.append(path)

    def accept_invitation(url, link, *, is_first=False):
        page = windows.enter_context(WatchedContext(browser, base_url=url)).new_page()
        page.on("framenavigated", count_screen)
        page.expose_binding("countInput", lambda source, name: inputs.add(name))
        page.add_init_script("addEventListener('input', (event) => countInput(location.pathname + event.target.name))")
        page.goto(link[link.index("/sign-in/") :])
        page.get_by_label("New password", exact=True).fill(PASSWORD)
        if is_first:
            return page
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
    page.get_by_label("Your full name").fill("Ada Adams")
    page.get_by_label(mode).check()
    page.get_by_role("button", name="Set up").click()


def create_integration(page, address, *, is_external=False):
    page.get_by_role("combobox", name="Consumer", exact=True).fill("Web shop")
    page.get_by_role("combobox", name="Provider", exact=True).fill("Stripe")
    page.get_by_label("Consumer's team").fill("Shop")
    if is_external:
        page.get_by_label("Another company runs the provider").check()
    if not page.get_by_label("URL in production").is_visible():
        page.get_by_role("link", name="Rename").click()
    page.get_by_label("URL in production").fill(address)
    page.get_by_label("Criticality").select_option("high")
    expect(page.get_by_text("Web shop to Stripe")).to_be_visible()
    page.get_by_role("button", name="Create draft").click()


def sign(page, button):
    page.get_by_label("Confirm with your password").fill(PASSWORD)
    page.get_by_role("button", name=button).click()


def connect(page):
    """Issue a token, and return the lines for the shell."""
    page.get_by_role("button", name="Issue a token").click()
    expect(page.get_by_text("Copy it now")).to_be_visible()
    return page.locator("#curl").inner_text()


def run_in_shell(lines, *arguments):
    command = ["sh", "-ec", lines, *arguments]
    return subprocess.run(command, capture_output=True, text=True, check=True, timeout=60, cwd=PROJECT).stdout


def invite(page, name, access):
    """Invite someone, and return the link in their e-mail."""
    page.goto("/people/invite/")
    page.get_by_label("E-mail addresses").fill(f"{name} <{name.split()[0]}@example.com>")
    page.get_by_role("button", name="Continue").click()
    expect(page.get_by_label("Full name")).to_have_value(name)
    page.get_by_text("Choose roles and teams for everyone").click()
    page.locator(access).check()
    page.get_by_role("button", name="Send invitation").click()
    expect(page).to_have_url(re.compile("/people/$"))
    return get_mailed_link()


def sign_from_inbox(page, button):
    page.goto("/")
    page.get_by_role("link", name="Web shop to Stripe").click()
    sign(page, button)
    expect(page).to_have_url(re.compile(r"\?signed="))


def test_one_person_calls_a_provider_after_four_screens_and_ten_inputs(
    empty_registry, provider, join, screens, inputs, list_layout_problems, picture, tmp_path
):
    url = f"http://127.0.0.1:{empty_registry.port}"
    link = re.findall(rf"{url}/sign-in/invitation/\S+", empty_registry.start())[0]
    page = join(url, link, is_first=True)
    page.set_viewport_size({"width": 1440, "height": 900})
    set_up(page, "Alone, for trying it out")
    expect(page.get_by_role("button", name="Create draft")).to_be_in_viewport(ratio=1)
    create_integration(page, f"http://127.0.0.1:{provider.server_port}/v1")
    page.get_by_role("link", name="Back to the draft").click()
    Author(page).write("contracts.0.policy.timeouts.total_ms", "3 s")
    page.get_by_role("link", name="Submit…").click()
    picture(page, "first-submit")
    sign(page, "Sign and approve alone")
    shell = connect(page)
    picture(page, "first-token")
    assert '"timeouts":{"total_ms":3000}' in run_in_shell(shell)
    page.get_by_text("Python", exact=True).click()
    python = page.locator("#python").inner_text()
    shell += f'\nexport PYTHONPATH="$PWD/sdk/python/src"\ncd "{tmp_path}"'
    assert run_in_shell(f'{shell}\n"$0" -c "$1"', sys.executable, python).endswith("200\n")
    assert provider.paths == ["/v1/"]
    assert (len(screens), len(inputs)) == (4, 10), (screens, inputs)

    (tmp_path / "node_modules").mkdir()
    (tmp_path / "node_modules" / "integration-registry-sdk").symlink_to(PROJECT / "sdk" / "node")
    script = tmp_path / "first.cjs"
    expect(page.locator("#first-report")).to_contain_text("1 call was counted", timeout=20_000)
    page.get_by_text("Node.js", exact=True).click()
    script.write_text(page.locator("#node").inner_text())
    assert run_in_shell(f'{shell}\n"$0" "$1"', find_program("node"), script).endswith("200\n")
    page.reload()
    expect(page.get_by_text("The token was already issued")).to_be_visible()
    assert list_layout_problems(page, f"{ADDRESS}/live/connect/", "first-connect") == {}


def test_three_people_of_one_team_approve_an_outside_provider(
    transactional_db, live_server, settings, join, list_layout_problems, picture
):
    settings.PUBLIC_URL = live_server.url
    ada = join(live_server.url, organisation.invite_first_administrator(), is_first=True)
    assert list_layout_problems(ada, ada.url, "first-set-up") == {}
    ada.get_by_label("New password", exact=True).fill(PASSWORD)
    ada.get_by_label("Organisation").fill("Acme")
    set_up(ada, "The document's five roles")
    expect(ada.get_by_role("heading", name="Set up Acme")).to_be_visible()
    assert list_layout_problems(ada, "/", "first-inbox") == {}
    ada.get_by_role("link", name="Create the first integration").click()
    create_integration(ada, "https://api.example.com", is_external=True)
    bob = join(live_server.url, invite(ada, "Bob Brown", "[name=leads][value=shop]"))
    eve = join(live_server.url, invite(ada, "Eve Evans", "[name=roles][value=approvers]"))

    assert list_layout_problems(ada, f"{ADDRESS}/submit/", "first-shortage") == {}
    expect(ada.get_by_text("Platform/infra: no one can sign this yet.")).to_be_visible()
    ada.get_by_role("link", name="add a rule that these people can meet").click()
    ada.get_by_role("button", name="Save").click()
    ada.locator("summary", has_text="Why").click()
    expect(ada.get_by_text("rule “Integrations with stripe”")).to_be_visible()
    expect(ada.get_by_text("can't finish")).to_have_count(0)
    sign(ada, "Sign and submit for review")
    expect(ada).to_have_url(re.compile(r"/review/\?signed=author"))

    assert list_layout_problems(bob, f"{ADDRESS}/review/", "first-both-sides") == {}
    sign_from_inbox(bob, "Sign as consumer and provider team lead")
    sign_from_inbox(eve, "Sign and approve 1.0")
    ada.reload()
    ada.get_by_role("link", name="Connect a service").click()
    assert run_in_shell(connect(ada)).startswith("HTTP/1.1 200")
    assert list_layout_problems(ada, "/organisation/", "first-organisation") == {}
    assert list_layout_problems(ada, "/integrations/new/", "first-new") == {}
