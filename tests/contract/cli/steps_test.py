#!/usr/bin/env python3
"""Each step that a message or an alert prints names a command that exists, with options that it has.

No step is run: the help of the command that it names is the judge.

usage: steps_test.py ROOT QUORATE
"""

import functools
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest

ROOT, QUORATE = (pathlib.Path(word).resolve() for word in sys.argv[1:3])
FOLDER = tempfile.TemporaryDirectory()
HERE = pathlib.Path(FOLDER.name)
PLUGIN = "kubectl quorate"
OPTION = r"(?<![\w-])--[a-z][a-z-]*"
# The words of a step end at punctuation, and at the next command.
STEP = re.compile(r"(?<![\w/.-])(kubectl quorate|quorate)((?: (?!kubectl |quorate )(?:\{\{.*?\}\}|[^\s;,`()&\\]+))+)")
# Remote::command() puts the program of the place before such words.
STEP_OF_A_PLACE = re.compile(r'\bcommand\(\s*"([a-z][^"]*)"(?:,\s*"( --[^"]*)")?')
# After these words, "quorate" is the subject or a name, and no command.
PROSE = {"agent", "and", "calls", "cluster", "in", "is", "local", "manages", "manifest", "object", "peer", "runs",
         "sends", "starts", "was"}
# In "quorate backup enable takes --encrypt-to", the option is still that of the command.
LINKS = {"takes", "with"}


def setUpModule():
    unittest.addModuleCleanup(FOLDER.cleanup)
    for name in ("quorate", "kubectl-quorate"):
        (HERE / name).symlink_to(QUORATE)


def attempt(program, *words):
    return subprocess.run([HERE / program.replace(" ", "-"), *words], env={"PATH": "/usr/bin:/bin", "HOME": str(HERE)},
                          cwd=HERE, capture_output=True, text=True, check=False)


@functools.cache
def help_of(program, *path):
    """None: there is no such command."""
    done = attempt(program, "help", *path)
    is_its_own = re.search(rf"^Usage: {' '.join((program, *path))}\b", done.stdout, re.MULTILINE)
    return done.stdout if done.returncode == 0 and is_its_own else None


def options_of(program, *path):
    return {*re.findall(rf"^  (?:-\w, *)?({OPTION})", help_of(program, *path), re.MULTILINE), "--help"}


def fault_in_step(program, step):
    words = [word.rstrip(".:") for word in step.split()]
    path = []
    while words and re.fullmatch("[a-z][a-z-]*", words[0]) and help_of(program, *path, words[0]):
        path.append(words.pop(0))
    if not path:
        is_command = words[0].islower() and words[0][0] != "-" and words[0] not in PROSE
        return f"has no command {words[0]}" if is_command else None
    if words and re.fullmatch("[a-z-]+", words[0]) and words[0][0] != "-" and " COMMAND" in help_of(program, *path):
        return None if words[0] in PROSE else f"has no command {words[0]} below {path[-1]}"
    for before, word in zip(["", *words], words, strict=False):
        if re.match(OPTION, word):
            if word.partition("=")[0] not in options_of(program, *path):
                return f"has no option {word} for {' '.join(path)}"
        elif re.fullmatch("[a-z]+", word) and not before.startswith("--") and word not in LINKS:
            break
    return None


def faults_in(text):
    return [f"{program} {fault}" for program, step in STEP.findall(text) if (fault := fault_in_step(program, step))]


class Steps(unittest.TestCase):
    maxDiff = None

    def test_a_wrong_step_is_found(self):
        for text in ("run quorate stauts", "see quorate restore pln", "run quorate status --identity FILE",
                     "run kubectl quorate up", "quorate status; then quorate backup get STORE --at 1h --too x"):
            self.assertEqual(len(faults_in(text)), 1, text)

    def test_each_command_in_a_text_exists_with_its_options(self):
        texts = subprocess.check_output([sys.executable, ROOT / "tools/texts"], text=True).splitlines()
        of_the_product = [text for text in texts if not text.startswith(("sim/", "tools/simulator/", "tools/xv/"))]
        self.assertGreater(sum(bool(STEP.search(text)) for text in of_the_product), 100)
        self.assertEqual([f"{text.split()[0]} {fault}" for text in of_the_product for fault in faults_in(text)], [])

    def test_each_command_that_a_place_completes_exists_in_one_of_the_programs(self):
        steps = {"".join(parts) for file in (ROOT / "tools/quorate").rglob("*.[ch]pp")
                 for parts in STEP_OF_A_PLACE.findall(file.read_text())}
        self.assertGreater(len(steps), 20)
        self.assertEqual([step for step in steps if fault_in_step("quorate", step) and fault_in_step(PLUGIN, step)], [])

    def test_the_shared_readers_of_backups_advise_only_options_of_their_caller(self):
        (HERE / "encrypted").write_text("age-encryption.org/v1\n")
        (HERE / "junk").write_text("junk")
        (HERE / "empty").mkdir()
        readers = ((("check",), "--snapshot-file"), (("usage",), "--snapshot-file"), (("history",), "--from"),
                   (("backup", "list"),), (("backup", "verify"),), (("backup", "get"), "--to", "copy"))
        for path, *words in readers:
            for source in ("encrypted", "junk", "empty", "missing"):
                said = attempt("quorate", *path, *words, source).stderr
                self.assertEqual(faults_in(said), [], said)
                self.assertLessEqual(set(re.findall(OPTION, STEP.sub("", said))), options_of("quorate", *path), said)


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1] + sys.argv[3:])
