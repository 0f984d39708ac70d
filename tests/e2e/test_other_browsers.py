"""Writing, commenting and signing in Firefox and WebKit."""

import subprocess
from contextlib import contextmanager

import pytest
from django.conf import settings
from django.test import Client
from selenium import webdriver
from selenium.webdriver import ActionChains, Keys
from selenium.webdriver.common.by import By
from selenium.webdriver.support.wait import WebDriverWait

from registry.models import Comment, Person, SignOff
from tests.e2e import editor_page
from tests.e2e.editor_page import DESIGN, load_document
from tests.programs import find_program

pytestmark = pytest.mark.long("editing")

draft = editor_page.draft
RETRIES = "contracts.0.policy.retry.max_retries"


@contextmanager
def start_firefox(monkeypatch):
    options = webdriver.FirefoxOptions()
    options.binary_location = find_program("firefox-esr", "firefox")
    options.add_argument("-headless")
    with webdriver.Firefox(options, webdriver.FirefoxService(find_program("geckodriver"))) as driver:
        yield driver


@contextmanager
def start_webkit(monkeypatch):
    service = webdriver.WebKitGTKService(find_program("WebKitWebDriver"))
    command = [find_program("Xvfb"), "-displayfd", "1", "-screen", "0", "1440x1000x24", "-nolisten", "tcp"]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as display:
        try:
            assert display.stdout
            monkeypatch.setenv("DISPLAY", f":{display.stdout.readline().strip()}")
            monkeypatch.setenv("WEBKIT_DISABLE_COMPOSITING_MODE", "1")
            with webdriver.WebKitGTK(service=service) as driver:
                yield driver
        finally:
            display.terminate()


class Visitor:
    def __init__(self, driver, url):
        self.driver, self.url = driver, url
        driver.set_window_size(1400, 950)
        driver.get(f"{url}/sign-in/")

    def open(self, username, path):
        client, name = Client(), settings.SESSION_COOKIE_NAME
        client.force_login(Person.objects.get(username=username))
        self.driver.delete_all_cookies()
        self.driver.add_cookie({"name": name, "value": client.cookies[name].value, "path": "/"})
        self.driver.get(self.url + path)
        self.wait_until(lambda: self.driver.execute_script("return document.readyState") == "complete")

    def wait_until(self, condition):
        return WebDriverWait(self.driver, 30, poll_frequency=0.1).until(lambda _: condition())

    def find(self, selector):
        return self.wait_until(lambda: self.driver.find_element(By.CSS_SELECTOR, selector))

    def type_at(self, selector, *keys):
        element = self.find(selector)
        self.driver.execute_script("arguments[0].scrollIntoView({block: 'center', behavior: 'instant'})", element)
        element.click()
        self.type(*keys)

    def type(self, *keys):
        if keys:
            ActionChains(self.driver).send_keys(*keys).perform()

    def press(self, modifier, key):
        ActionChains(self.driver).key_down(modifier).send_keys(key).key_up(modifier).perform()

    def wait_until_saved(self):
        self.find("body:not([data-busy]) #save-state[data-state=saved]")


def write(visitor):
    visitor.open("ann", DESIGN)
    visitor.type_at("[data-address='overview.impact_if_down']", "one", Keys.ENTER, "two", Keys.ENTER, "three")
    assert visitor.driver.switch_to.active_element.size["height"] > 60
    visitor.type(Keys.TAB, "4 hours")
    visitor.wait_until_saved()
    visitor.type_at(f"[data-address='{RETRIES}']", "1")
    visitor.wait_until_saved()
    visitor.type_at("[data-address='contracts.0.errors.1.code']")
    visitor.press(Keys.CONTROL, "a")
    visitor.type("half")
    visitor.press(Keys.ALT, Keys.ARROW_UP)
    visitor.wait_until_saved()
    visitor.type("way", Keys.ESCAPE)
    visitor.wait_until_saved()
    visitor.type_at("[data-address='topology.gateway']", "mistake", Keys.ENTER)
    visitor.press(Keys.CONTROL, "z")
    visitor.wait_until_saved()
    document = load_document()
    assert (document["overview"]["impact_if_down"], document["sla"]) == ("one\ntwo\nthree", {"rto": "PT4H"})
    assert document["contracts"][0]["policy"]["retry"]["max_retries"] == 1
    assert (document["contracts"][0]["errors"][0]["code"], document.get("topology")) == ("halfway", None)


def write_paragraph(visitor):
    visitor.type_at("[data-address='sla.rto']")
    visitor.press(Keys.ALT, "p")
    visitor.find(".ProseMirror:focus")
    visitor.type("**Why** so", Keys.ENTER, "[] Ask", Keys.ENTER, Keys.ENTER, "/table", Keys.ENTER, "a", Keys.TAB, "b")
    visitor.press(Keys.CONTROL, Keys.ENTER)
    visitor.find(".is-paragraph table")
    visitor.wait_until_saved()
    table = "| a | b |  |\n| --- | --- | --- |\n|  |  |  |"
    assert load_document()["notes"][0]["text"] == f"**Why** so\n\n- [ ] Ask\n\n{table}"


@pytest.mark.parametrize("start_browser", [start_firefox, start_webkit])
@pytest.mark.usefixtures("draft")
@pytest.mark.filterwarnings("ignore:setting remote_server_addr:DeprecationWarning")
# Selenium leaves the answer to its request for a shutdown open, which Python 3.14 reports.
@pytest.mark.filterwarnings("ignore:Implicitly cleaning up <HTTPError:ResourceWarning")
def test_a_record_is_written_discussed_and_signed(start_browser, live_server, monkeypatch):
    with start_browser(monkeypatch) as driver:
        visitor = Visitor(driver, live_server.url)
        write(visitor)
        write_paragraph(visitor)
        visitor.type_at("[data-submits]")
        visitor.type_at("dialog #change_note", "first")
        visitor.type_at("dialog #password", "ann", Keys.ENTER)
        visitor.find(".review-bar")
        visitor.open("cora", "/integrations/orders-to-payments/review/")
        visitor.type_at(f"[data-address='{RETRIES}']", "is this enough")
        visitor.press(Keys.CONTROL, Keys.ENTER)
        visitor.find(".thread")
        visitor.type_at(".side [name=resolve_own][value=off]")
        visitor.type_at(".side [type=password]", "cora", Keys.ENTER)
        visitor.wait_until(lambda: "signed" in driver.current_url)
    assert Comment.objects.get(thread__path__endswith="max_retries").text == "is this enough"
    assert {sign_off.username for sign_off in SignOff.objects.all()} == {"ann", "cora"}
