"""The base of the console's tests: Chromium against the production profile."""

import contextlib
import json
import pathlib

from playwright.sync_api import expect, sync_playwright
from production import ProductionTest

TIMEOUT_MS = 45_000
expect.set_options(timeout=TIMEOUT_MS)
# It would show in the title if the console parsed it.
MARKUP = "<img src=x onerror=document.title='injected'>"


@contextlib.contextmanager
def chromium():
    with sync_playwright() as playwright:
        browser = playwright.chromium.launch(
            executable_path="/usr/bin/chromium", args=["--no-sandbox"]
        )
        with contextlib.closing(browser):
            yield browser


class Tab:
    """One tab of the console. It finds elements as a screen reader would."""

    def __init__(self, browser, node, **options):
        # The test's own authority has signed the node's certificate.
        self.context = browser.new_context(ignore_https_errors=True, **options)
        self.context.set_default_timeout(TIMEOUT_MS)
        self.page = self.context.new_page()
        self.origin = f"https://{node.operations_address}"
        self.faults = []
        self.page.on("pageerror", lambda error: self.faults.append(error.stack))
        self.page.on("console", self._note_violation)

    def _note_violation(self, message):
        if "Content Security Policy" in message.text or "Trusted" in message.text:
            self.faults.append(message.text)

    def go(self, path):
        self.page.goto(f"{self.origin}/#{path}")

    def sign_in(self, key):
        self.page.get_by_label("Access key ID").fill(key.id)
        self.page.get_by_label("Secret").fill(key.secret)
        self.page.keyboard.press("Enter")
        expect(self.button("Sign out")).to_be_visible()

    def button(self, name, within=None):
        return (within or self.page).get_by_role("button", name=name, exact=True)

    def follow(self, name):
        self.page.get_by_role("link", name=name, exact=True).first.click()

    def panel(self, title):
        return self.page.get_by_role("region", name=title, exact=True)

    def rows(self, title):
        return self.panel(title).locator("tbody tr")

    def row(self, title, text):
        return self.rows(title).filter(has_text=text)

    def stat(self, name):
        return self.page.locator(f".stats dt:text-is({json.dumps(name)}) + dd")

    def fact(self, name):
        return self.page.locator(f".facts dt:text-is({json.dumps(name)}) + dd")

    def fill(self, within, values):
        """Sets the fields of a form, by their names."""
        for name, value in values.items():
            field = within.locator(f"[name={name}]")
            if field.evaluate("field => field.tagName") == "SELECT":
                field.select_option(value)
            else:
                field.fill(str(value))

    def try_dialog(self, opener, **values):
        """Clicks `opener`, and submits the dialog that opens."""
        (self.button(opener) if isinstance(opener, str) else opener).click()
        dialog = self.page.get_by_role("dialog")
        self.fill(dialog, values)
        dialog.locator("button:not([type])").click()
        return dialog

    def dialog(self, opener, **values):
        """The same, and it must succeed."""
        expect(self.try_dialog(opener, **values).locator("form")).to_have_count(0)

    def download(self, opener):
        with self.page.expect_download() as download:
            opener.click()
        return pathlib.Path(download.value.path()).read_bytes()


class ConsoleTest(ProductionTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.browser = cls.enterClassContext(chromium())

    def open(self, path, user=None, **options):
        """Opens a link, and signs in there. By default the user is an admin."""
        user = user or self.user(roles=["admin"])
        tab = Tab(self.browser, self.cluster.nodes[0], **options)
        self.addCleanup(tab.context.close)
        self.addCleanup(lambda: self.assertEqual(tab.faults, []))
        tab.go(path)
        tab.sign_in(user.key)
        return tab

    def assert_no_markup(self, tab):
        expect(tab.page.locator("main img")).to_have_count(0)
        self.assertNotEqual(tab.page.title(), "injected")
