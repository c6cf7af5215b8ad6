#!/usr/bin/env python3
"""Help, reference, manual page and completion, as people and their shells get them.

usage: help_test.py ROOT QUORATE
"""

import os
import pathlib
import pty
import re
import subprocess
import sys
import tempfile
import unittest

ROOT, QUORATE = (pathlib.Path(word).resolve() for word in sys.argv[1:3])
PROGRAMS = ("quorate", "kubectl-quorate")


class WithPrograms(unittest.TestCase):
    def setUp(self):
        self.here = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name in (*PROGRAMS, "kubectl_complete-quorate"):
            (self.here / name).symlink_to(QUORATE)
        self.variables = {"PATH": f"{self.here}:/usr/bin:/bin", "HOME": str(self.here), "TERM": "dumb"}

    def attempt(self, *words, **more):
        return subprocess.run(words, env=self.variables, cwd=self.here, capture_output=True, text=True, **more)

    def printed(self, *words, **more):
        done = self.attempt(*words, **more)
        self.assertEqual((done.returncode, done.stderr), (0, ""))
        return done.stdout

    def reference(self, program):
        return self.printed(program, "help", "--format", "markdown")


class Help(WithPrograms):
    def test_each_way_to_ask_gives_the_same_help(self):
        for path in ((), ("restore",), ("restore", "plan")):
            self.assertEqual(self.printed("quorate", "help", *path), self.printed("quorate", *path, "--help"))
        self.assertEqual(self.printed("quorate"), self.printed("quorate", "-h"))

    def test_internal_verbs_are_not_listed_and_still_have_help(self):
        self.assertNotIn("### answer", self.reference("quorate"))
        self.assertNotIn("prepare", self.printed("quorate", "restore", "--help"))
        self.assertIn("--job", self.printed("quorate", "restore", "prepare", "--help"))

    def test_each_help_fits_80_columns_and_its_examples_use_its_options(self):
        for program in PROGRAMS:
            for path in re.findall(r"^### (.*)", self.reference(program), re.MULTILINE):
                text = self.printed(program, "help", *path.split())
                described, _, examples = text.partition("\nExamples:\n")
                self.assertLessEqual(max(map(len, text.splitlines())), 80, text)
                self.assertLessEqual(set(re.findall(r" (--?[a-z-]+)", examples)) - {"--help"},
                                     set(re.findall(r" (--?[a-z-]+)", described)), text)

    def test_a_word_is_suggested_only_if_it_is_near_or_means_the_same(self):
        for words, meant in ((["stauts"], "quorate status"), (["stop"], "quorate down"), (["cert"], "quorate certificates"),
                             (["restore", "pln"], "quorate restore plan"), (["help", "sclae"], "quorate scale"),
                             (["restore", "apply", "--aprove=1"], "--approve"), (["banana"], None), (["rely"], None),
                             (["status", "--banana"], None), (["sclae", "--help"], "quorate scale"),
                             (["backup", "status"], "quorate status"), (["backup", "stop"], None)):
            done = self.attempt("quorate", *words)
            self.assertEqual((done.returncode, done.stderr.count("\n")), (2, 1), done.stderr)
            self.assertEqual(re.findall(r"you may mean ([^;]*)", done.stderr), [meant] if meant else [])

    def test_an_empty_value_is_neither_zero_nor_the_default(self):
        for words in (["scale", ""], ["upgrade", "--etcd", "3.7", "--replica", ""], ["status", "--dir=", "-v"],
                      ["restore", "plan", "--snapshot", ""], ["restore", "plan", "--revision", ""],
                      ["restore", "plan", "--signed-by", ""], ["backup", "list", ""],
                      ["client", "add", "shop", "--prefix", ""]):
            done = self.attempt("quorate", *words)
            self.assertEqual(done.returncode, 2, words)
            self.assertIn(": is empty; give it a value", done.stderr)

    def test_numbers_are_decimal(self):
        for number, said in (("010", "10"), ("0x3", "not a whole number"), ("9" * 20, "too large")):
            self.assertIn(said, self.attempt("quorate", "up", "--replicas", number).stderr)

    def test_an_argument_too_many_gets_an_example(self):
        self.assertIn('"3.7"; an example: quorate upgrade --etcd', self.attempt("quorate", "upgrade", "3.7").stderr)

    def test_a_missing_verb_is_named_before_its_options(self):
        self.assertIn("restore needs one of: plan", self.attempt("kubectl-quorate", "restore", "-n", "db").stderr)

    def test_the_reference_in_the_documents_is_current(self):
        for program in PROGRAMS:
            page = f"docs/reference/{program}.md"
            self.assertTrue((ROOT / page).read_text() == self.reference(program),
                            f"run {program} help --format markdown >{page}")

    def test_the_manual_page_has_each_option_and_no_faults(self):
        for program in PROGRAMS:
            page = self.printed("groff", "-man", "-ww", "-Tascii", "-P-cbou", "-rLL=200n",
                                input=self.printed(program, "help", "--format", "man"))
            for option in re.findall(r"^- `(.*?)`", self.reference(program), re.MULTILINE):
                self.assertIn(option, page)

    def test_a_variable_names_the_directory_unless_the_option_does(self):
        self.variables["QUORATE_DIR"] = "from-variable"
        self.assertIn("from-variable", self.attempt("quorate", "status").stderr)
        self.assertIn("from-option", self.attempt("quorate", "status", "--dir", "from-option").stderr)


class Completion(WithPrograms):
    CASES = {"quorate resto": "restore", "quorate restore plan --before": "--before-delete",
             "quorate status -o j": "json", "quorate help certificates ro": "rotate",
             "quorate status --dir my": "my-cluster", "quorate wait --for qu": "quorum-lost",
             "quorate status --output=j": "--output=json", "quorate set quot": "quota=",
             "quorate status --dir=my": "--dir=my-cluster"}

    def setUp(self):
        super().setUp()
        (self.here / "my-cluster").mkdir()

    def typed_into(self, shell, setup):
        """All that the terminal shows when each case is typed, completed, and then printed."""
        pid, terminal = pty.fork()
        if pid == 0:
            os.chdir(self.here)
            os.execvpe(shell[0], shell, self.variables)
        shown = ""
        lines = [f"{setup}; echo ready .", *(f"{case}\t\x01echo got \x05 ." for case in self.CASES)]
        # Until a shell reads a line itself, the terminal would take the control characters.
        for line in lines:
            os.write(terminal, f"{line}; PS1='next''> '\n".encode())
            answer = ""
            while not re.search(r" \.\r\n.*next> ", answer, re.DOTALL):
                answer += os.read(terminal, 4096).decode()
            shown += answer
        os.close(terminal)
        os.waitpid(pid, 0)
        return shown

    def assert_all_are_completed(self, shown):
        for case, word in self.CASES.items():
            self.assertIn(f"got {case.rpartition(' ')[0]} {word}", shown)

    def test_in_bash(self):
        self.assert_all_are_completed(self.typed_into(["bash", "--norc"], "source <(quorate completion bash)"))

    def test_in_bash_through_an_alias(self):
        self.CASES = {"q resto": "restore"}
        self.assert_all_are_completed(self.typed_into(
            ["bash", "--norc"], "source <(quorate completion bash); alias q=quorate; complete -F _quorate_complete q"))

    def test_in_zsh_whose_completion_is_not_loaded_yet(self):
        self.printed("zsh", "-fec", "source <(quorate completion zsh)")

    def test_in_zsh(self):
        self.CASES = {**self.CASES, f"quorate up --from file://{self.here}/my": f"file://{self.here}/my-cluster"}
        self.assert_all_are_completed(self.typed_into(
            ["zsh", "-f"], "bindkey -e; autoload compinit; compinit -u; source <(quorate completion zsh)"))

    def test_in_fish(self):
        for case, word in self.CASES.items():
            offered = self.attempt("fish", "-c", f"quorate completion fish | source; complete -C '{case}'").stdout
            self.assertEqual(re.findall(r"^[^\t/\n]+", offered, re.MULTILINE), [word])

    def test_output_that_cannot_be_written_is_a_failure(self):
        done = self.attempt("sh", "-c", "quorate completion bash >/dev/full")
        self.assertEqual((done.returncode, done.stderr), (1, "quorate: cannot write to stdout\n"))

    def test_for_kubectl(self):
        self.assertEqual(self.printed("kubectl_complete-quorate", "status", "-o", "y"), "yaml\n:4\n")


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1] + sys.argv[3:])
