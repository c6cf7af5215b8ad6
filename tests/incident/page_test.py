#!/usr/bin/python3
"""`quorate report` from outside, and its page in headless Chromium.

usage: page_test.py ROOT QUORATE HOSTILE_PAGE [unittest's arguments]
"""

import base64
import json
import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from selenium import webdriver
from selenium.webdriver import ActionChains, Keys
from selenium.webdriver.chrome.service import Service
from selenium.webdriver.support.wait import WebDriverWait

ROOT, QUORATE, HOSTILE_PAGE = (Path(word).resolve() for word in sys.argv[1:4])
JOURNALS = ROOT / "tests/golden/journals/0.1.0"  # of real agents of an earlier release; replica 1's is missing
FLAGS = ["--headless", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking",
         "--disable-component-update", "--disable-sync", "--disable-dev-shm-usage", "--window-size=1280,1400"]


class InFolder(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.page = self.folder / "incident.html"

    def quorate(self, *words, succeeds=True):
        ran = subprocess.run([QUORATE, *words], cwd=self.folder, capture_output=True, text=True, check=False)
        self.assertEqual(ran.returncode == 0, succeeds, ran.stdout + ran.stderr)
        return ran


class Command(InFolder):
    def test_bad_input_gets_one_line_and_writes_nothing(self):
        for words in [[], ["missing"], [ROOT / "LICENSE"], [JOURNALS, "--since", "soon"], [JOURNALS, "--namespace", "n"],
                      [JOURNALS, "--to", "."], [JOURNALS, "--to", "missing/page.html"]]:
            with self.subTest(words):
                self.assertEqual(self.quorate("report", *words, succeeds=False).stderr.count("\n"), 1)
                self.assertEqual(list(self.folder.iterdir()), [])

    def test_a_damaged_journal_is_named_and_the_others_are_used(self):
        (self.folder / "cut.journal").write_bytes((JOURNALS / "replica-2.journal").read_bytes()[:5000])
        ran = self.quorate("report", JOURNALS / "replica-0.journal", "cut.journal")
        self.assertIn("events on replicas 1 and 2 are unknown", ran.stdout)
        self.assertNotIn("replica 0 stopped answering", ran.stdout)  # it was stopped, and took long
        self.assertIn("Left out: cut.journal", ran.stderr)

    def test_the_printed_page_is_the_written_one(self):
        self.quorate("report", JOURNALS)
        self.assertTrue(self.quorate("report", JOURNALS, "--to", "-").stdout == self.page.read_text())

    def test_a_pod_that_does_not_answer_is_named_and_the_others_are_used(self):
        statefulset = {"metadata": {"name": "replica", "namespace": "n"}, "spec": {"replicas": 3, "selector": {"matchLabels": {"a": "b"}}}}
        pods = [{"metadata": {"name": f"replica-{i}"}, "status": {"phase": "Running"}} for i in range(3)]
        for journal in JOURNALS.glob("*.journal"):
            (self.folder / journal.stem).mkdir()
            (self.folder / journal.stem / "journal").symlink_to(journal.resolve())
        kubectl = self.folder / "kubectl"
        kubectl.write_text(f"""#!/bin/sh
            case "$*" in
                *'get statefulsets'*) echo '{json.dumps({"items": [statefulset]})}' ;;
                *'get pods'*) echo '{json.dumps({"items": pods})}' ;;
                *) exec '{QUORATE}' answer --dir '{self.folder}' --replica $(echo "$*" | grep -o '[0-9]$') ;;
            esac""")
        kubectl.chmod(0o700)
        ran = subprocess.run(["kubectl-quorate", "report", "--namespace", "n", "--kubectl", kubectl], executable=QUORATE,
                             cwd=self.folder, capture_output=True, text=True, check=True)
        self.assertRegex(ran.stdout, "covers n/replica .* of pods replica-0 and replica-2;")
        self.assertIn("Left out: replica-1", ran.stderr)


class Page(InFolder):
    @classmethod
    def setUpClass(cls):
        options = webdriver.ChromeOptions()
        options.binary_location = shutil.which("chromium")
        for flag in FLAGS + (["--no-sandbox"] if os.geteuid() == 0 else []):
            options.add_argument(flag)
        cls.browser = webdriver.Chrome(service=Service(shutil.which("chromedriver")), options=options)
        cls.addClassCleanup(cls.browser.quit)

    def tearDown(self):
        # Has errors of the script, and every attempt to load something.
        self.assertEqual(self.browser.get_log("browser"), [])

    def open(self, *words):
        ran = self.quorate(*(words or ("report", JOURNALS)))
        self.browser.get(self.page.as_uri())
        return ran

    def all(self, selector):
        return self.browser.find_elements("css selector", selector)

    def one(self, selector):
        return self.browser.find_element("css selector", selector)

    def test_the_summary_is_the_printed_one_and_can_be_copied(self):
        sentences = self.open().stdout.splitlines()[:5]
        self.assertEqual([line.text for line in self.all("#summary p")], sentences)
        self.one("#copy").click()
        WebDriverWait(self.browser, 60).until(lambda _: self.one("#copy").text == "Copied")
        self.one("#search").send_keys(Keys.CONTROL, "v")
        self.assertEqual(self.one("#search").get_property("value"), " ".join(sentences))

    def test_a_click_on_a_mark_shows_the_evidence(self):
        self.open()
        self.one("#search").send_keys("promote member")
        self.one(".mark .action").click()
        self.assertRegex(self.one("#evidence").text,
                         r"(?s)^promote replica \d.*journal of replica \d.*\(H16 .*promote member \w+: .*as a learner, term")

    def test_keys_step_through_events_and_zoom(self):
        self.open()
        whole = self.one("#range").text
        third = self.all("#events time")[2].text
        ActionChains(self.browser).send_keys(Keys.TAB * 6, Keys.HOME, Keys.RIGHT, Keys.RIGHT, "+++").perform()
        self.assertIn(third, self.one("#evidence").text)
        zoomed = self.one("#range").text
        self.assertNotEqual(zoomed, whole)
        ActionChains(self.browser).drag_and_drop_by_offset(self.one("#chart"), -400, 0).perform()
        self.assertNotIn(self.one("#range").text, [whole, zoomed])
        ActionChains(self.browser).send_keys("0").perform()
        self.assertEqual(self.one("#range").text, whole)

    def test_dark_mode_is_for_the_screen_and_paper_gets_the_reasons(self):
        self.open()
        self.addCleanup(self.browser.execute_cdp_cmd, "Emulation.setEmulatedMedia", {})

        def ink(media, scheme):
            self.browser.execute_cdp_cmd("Emulation.setEmulatedMedia",
                                         {"media": media, "features": [{"name": "prefers-color-scheme", "value": scheme}]})
            return self.one("#chart .lane").value_of_css_property("fill")

        self.assertNotEqual(ink("screen", "light"), ink("screen", "dark"))
        self.assertEqual(ink("screen", "light"), ink("print", "dark"))
        self.assertIn("(H16 ", self.one("#events").text)
        self.assertTrue(base64.b64decode(self.browser.print_page()).startswith(b"%PDF"))

    def test_a_simulated_life_shows_its_faults_and_the_time_without_quorum(self):
        self.open("sim", "run", "--scenario", ROOT / "scenarios/quorum_loss/a-token-rebuilds-from-the-survivor.scn", "--report", self.page)
        self.assertRegex(self.one("#summary").text, r"(?s)no working quorum.*rebuilt the cluster.*0, 1 and 2 were serving")
        for drawn in [".outage", ".injected", ".parked", ".lead"]:
            self.assertTrue(self.all("#chart " + drawn), drawn)

    def test_thousands_of_hostile_events_stay_text_and_need_few_elements(self):
        self.page.write_bytes(subprocess.check_output([HOSTILE_PAGE]))
        self.browser.get(self.page.as_uri())
        self.one("#later").click()
        self.assertEqual(self.one("#count").text, "201 to 400 of 10000 in view")
        self.assertIn("The oldest 2000 faults and actions are not shown", self.one("#notes").text)
        for place in ["#name", "#summary", "#notes", "#events button", "#evidence"]:
            self.assertIn("</script><!--<script>", self.one(place).text)
        self.assertEqual((len(self.all("img")), len(self.all("script"))), (0, 2))
        self.assertLess(len(self.all(".mark")), 100)


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1] + sys.argv[4:])
