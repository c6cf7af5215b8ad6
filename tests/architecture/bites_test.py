#!/usr/bin/env python3
"""Each check bites: given a doctored tree, table or library it says what is wrong.

usage: bites_test.py DUMP ROOT COMPILER...
"""

import importlib.machinery
import importlib.util
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

import blind
import built_site
import citations
import commands
import diary
import excerpts
import exits
import headers
import includes
import parsers
import readme
import rule_ids
import source
import symbols

DUMP, ROOT, COMPILER = None, None, None


def load_tool(name):
    loader = importlib.machinery.SourceFileLoader(name, str(ROOT / "tools" / name))
    module = importlib.util.module_from_spec(importlib.util.spec_from_loader(name, loader))
    sys.dont_write_bytecode = True
    loader.exec_module(module)
    return module


class Folder(unittest.TestCase):
    def setUp(self):
        self.folder = Path(tempfile.mkdtemp(prefix="quorate-bites-"))
        self.addCleanup(shutil.rmtree, self.folder)

    def write(self, name, text):
        path = self.folder / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        return path


class Includes(unittest.TestCase):
    def said(self, path, text):
        return " ".join(includes.problems_in(path, text))

    def test_an_arrow_against_the_order_is_found(self):
        self.assertIn("core/model may not include core/rules/quorum.hpp",
                      self.said("core/model/state.hpp", '#include "core/rules/quorum.hpp"\n'))
        self.assertIn("may not include", self.said("core/rules/a.cpp", '#include "core/step.hpp"\n'))
        self.assertIn("may not include",
                      self.said("core/step.cpp", '#include "core/wire/frame.hpp"\n'))

    def test_a_part_of_the_command_includes_none_above_it(self):
        self.assertIn("which is above it",
                      self.said("tools/quorate/remote/a.cpp", '#include "tools/quorate/verbs/verbs.hpp"\n'))
        self.assertIn("has no layer yet", self.said("tools/quorate/other/a.cpp", ""))

    def test_adapters_and_simulator_never_meet(self):
        self.assertIn("may not include", self.said("adapters/disk/a.cpp", '#include "sim/a/b.hpp"\n'))
        self.assertIn("may not include", self.said("sim/world/a.cpp",
                                                   '#include "adapters/disk/wal.hpp"\n'))

    def test_quorate_does_not_hold_the_simulator(self):
        for header in ("sim/run/run.hpp", "tools/simulator/swarm.hpp", "tools/xv/real.hpp"):
            self.assertIn("may not include",
                          self.said("tools/quorate/kubernetes/a.cpp", f'#include "{header}"\n'))

    def test_the_agent_does_not_know_its_place(self):
        self.assertIn("may not include", self.said("adapters/agent/a.cpp",
                                                   '#include "adapters/places/pod/identity.hpp"\n'))

    def test_an_adapter_does_not_know_another(self):
        self.assertIn("may not include", self.said("adapters/disk/a.cpp",
                                                   '#include "adapters/etcd/client.hpp"\n'))

    def test_a_folder_without_arrows_is_found(self):
        self.assertIn("has no arrows", self.said("core/magic/a.cpp", ""))

    def test_a_library_out_of_its_folder_is_found(self):
        for path, line in [
            ("core/lifecycles/member.hpp", "#include <boost/msm/front/euml/euml.hpp>"),
            ("core/step.cpp", "#include <boost/mpl/vector.hpp>"),
            ("core/engine/engine.cpp", '#include "core/wire/quorate.pb.h"'),
            ("adapters/disk/a.cpp", "#include <grpcpp/grpcpp.h>"),
            ("adapters/journal/journal.hpp", "#include <rocksdb/db.h>"),
            ("adapters/journal/export.hpp", '#include "adapters/journal/store.hpp"'),
            ("adapters/agent/agent.cpp", "#include <spdlog/spdlog.h>"),
            ("adapters/agent/agent.cpp", "#include <boost/asio/post.hpp>"),
        ]:
            self.assertIn("but", self.said(path, line + "\n"), path)

    def test_a_header_that_does_io_is_no_part_of_the_pure_core(self):
        for name in ("chrono", "random", "thread", "iostream", "unordered_map", "filesystem"):
            self.assertIn(f"<{name}>", self.said("core/rules/a.cpp", f"#include <{name}>\n"))
        self.assertEqual("", self.said("core/rules/a.cpp", "#include <vector>\n"))

    def test_a_clock_is_found_but_not_in_words(self):
        for line in ("auto t = std::chrono::steady_clock::now();", "clock_gettime(CLOCK_REALTIME, &t);",
                     "std::time(nullptr);", "time(0);"):
            self.assertIn(":2: ", self.said("adapters/disk/a.cpp", "\n" + line), line)
        for line in ("// steady_clock::now is not read here", 'say("time(0)");', "retry_time(0);",
                     "/* clock_gettime */"):
            self.assertEqual("", self.said("adapters/disk/a.cpp", line), line)


class Blind(unittest.TestCase):
    def said(self, text, path="sim/world/agent.cpp"):
        return " ".join(blind.problems_in(path, text))

    def test_a_port_that_asks_for_the_truth_is_found(self):
        for line in ("if (world_.cluster.able_leader()) return;", "return world_.cluster.serves(o);",
                     "wait(world.steady());", "auto s = world_.best_survivor();",
                     "if (world_.faults.none_active()) return;"):
            self.assertIn("could not know", self.said("{ " + line + " }"), line)

    def test_an_oracle_that_answers_is_found(self):
        for line in ("if (world_.oracles.recoverable()) return;",
                     "const bool lost = world_.oracles.has_lost(self_);",
                     "return world.oracles.served_at(o) < now;"):
            self.assertIn("from an oracle", self.said("{ " + line + " }"), line)

    def test_what_an_adapter_has_is_allowed(self):
        for line in ("world_.oracles.issued(self_, command);", "if (x) world_.oracles.observed(1, o);",
                     "const auto s = world_.cluster.status(o);",
                     "// world_.steady() is for the oracles"):
            self.assertEqual("", self.said("{ " + line + " }"), line)

    def test_others_may_see_everything(self):
        self.assertEqual("", self.said("world_.steady();", "sim/world/supervisor.cpp"))


class Symbols(Folder):
    def library(self, body):
        unit = self.write("unit.cpp", body)
        made = self.folder / "unit.o"
        subprocess.run([*COMPILER, "-std=c++23", "-O1", "-c", unit, "-o", made], check=True)
        library = self.folder / "libunit.a"
        subprocess.run(["ar", "rc", library, made], check=True)
        return str(library)

    def said(self, body, layer="core"):
        return " ".join(symbols.problems("nm", layer, [self.library(body)]))

    def test_what_reaches_outside_is_found(self):
        outside = [
            ("chrono", "std::chrono::system_clock::now().time_since_epoch().count()"),
            ("random", "std::random_device{}()"),
            ("cstdlib", "std::rand()"),
            ("cstdlib", 'std::getenv("HOME") != nullptr'),
            ("iostream", "std::cout.good()"),
            ("fstream", 'std::ofstream("x").good()'),
            ("ctime", "std::time(nullptr)"),
            ("thread", "std::thread([] {}).joinable()"),
            ("unistd.h", "getpid()"),
        ]
        for include, call in outside:
            body = f"#include <{include}>\nlong f() {{ return static_cast<long>({call}); }}\n"
            self.assertIn("the pure core may not need this", self.said(body), call)
            self.assertIn("the simulator may not need this", self.said(body, "sim"), call)

    def test_an_order_by_hash_is_found_in_the_simulator(self):
        self.assertIn("the simulator may not need this",
                      self.said("#include <unordered_map>\n"
                                "int f(std::unordered_map<int*, int>& m) { m[nullptr] = 1;"
                                " return m.begin()->second; }\n", "sim"))

    def test_text_and_ordered_containers_are_the_simulators(self):
        body = ("#include <map>\n#include <sstream>\n"
                "int f(const std::string& s) { std::istringstream in(s); std::string w;"
                " std::map<std::string, int> m; while (in >> w) ++m[w]; std::ostringstream out;"
                " out << m.size(); return static_cast<int>(out.str().size()); }\n")
        self.assertEqual("", self.said(body, "sim"))
        self.assertIn("the pure core may not need this", self.said(body))

    def test_printing_is_found(self):
        self.assertIn("only core/base/check.cpp prints",
                      self.said('#include <cstdio>\nvoid f() { std::fputs("x", stderr); }\n'))

    def test_memory_and_strings_are_allowed(self):
        self.assertEqual("", self.said("#include <string>\n#include <vector>\n"
                                       "std::vector<std::string> f(int n) { std::vector<std::string> v;"
                                       " for (; n; --n) v.push_back(std::to_string(n)); return v; }\n"))

    def test_a_blind_check_is_found(self):
        self.assertIn("blind", self.said("int f() { return 1; }\n"))


class RulesDoc(Folder):
    def test_a_stale_page_is_found(self):
        rules_doc = load_tool("rules-doc")
        tables = rule_ids.dump(DUMP)
        self.assertEqual([], rules_doc.stale(tables, ROOT))
        tables["recovery"][0]["because"] = "another reason"
        self.assertIn("another reason", " ".join(rules_doc.stale(tables, ROOT)))

    def test_a_missing_page_is_found(self):
        shutil.copytree(ROOT / "core/lifecycles", self.folder / "core/lifecycles")
        self.assertNotEqual([], load_tool("rules-doc").stale(rule_ids.dump(DUMP), self.folder))

    def test_every_rule_is_on_the_page(self):
        tables = rule_ids.dump(DUMP)
        page = (ROOT / "docs/rules.md").read_text()
        for rule in rule_ids.rules_of(tables):
            self.assertIn(f"| {rule} |", page)


class GuaranteesDoc(Folder):
    def setUp(self):
        super().setUp()
        self.tool = load_tool("guarantees-doc")
        for name in ("sim/report", "sim/oracles", "sim/run", "sim/world", "core", "docs"):
            shutil.copytree(ROOT / name, self.folder / name)

    def change(self, name, old, new):
        text = (self.folder / name).read_text()
        self.assertIn(old, text)
        self.write(name, text.replace(old, new, 1))

    def test_a_stale_page_is_found(self):
        self.assertEqual([], self.tool.stale(self.folder))
        self.change(self.tool.PROMISES, "one member at a time", "two members at a time")
        self.assertIn("two members at a time", " ".join(self.tool.stale(self.folder)))

    def test_a_missing_page_is_found(self):
        (self.folder / self.tool.PAGE).unlink()
        self.assertNotEqual([], self.tool.stale(self.folder))

    def test_a_row_that_cannot_be_read_is_found(self):
        self.change(self.tool.PROMISES, '{"S2", ', '{"S2" ')
        self.assertRaisesRegex(ValueError, "not a row of three texts: .*S2", self.tool.stale, self.folder)

    def test_a_promise_that_nothing_checks_is_found(self):
        self.change(self.tool.PROMISES, '{"S2", ', '{"S99", "a", "b"},\n    {"S2", ')
        self.assertRaisesRegex(ValueError, "nothing checks S99", self.tool.stale, self.folder)

    def test_a_check_without_a_promise_is_found(self):
        self.change("sim/oracles/peace.cpp", 'report("L8"', 'report("L88"')
        self.assertRaisesRegex(ValueError, "does not have L88", self.tool.stale, self.folder)

    def test_a_changed_excuse_makes_the_page_stale(self):
        self.change(self.tool.EXCUSES, "with the next command", "with the last command")
        self.assertIn("with the last command", " ".join(self.tool.stale(self.folder)))

    def test_a_gap_that_the_limits_do_not_describe_is_found(self):
        self.change(self.tool.EXCUSES, "lost_journal, ExcuseKind::excuse", "lost_journal, ExcuseKind::gap")
        self.assertRaisesRegex(ValueError, "does not describe the known gap `lost_journal`", self.tool.stale, self.folder)

    def test_an_excuse_without_an_end_is_found(self):
        self.change(self.tool.EXCUSES, '"with the next command"', '""')
        self.assertRaisesRegex(ValueError, "not a whole row: .*lost_journal", self.tool.stale, self.folder)

    def test_an_excuse_that_no_check_asks_for_is_found(self):
        self.change("sim/oracles/commands.cpp", 'Excuse::lost_journal, "S16"', "")
        self.assertRaisesRegex(ValueError, "no check asks for lost_journal", self.tool.stale, self.folder)

    def test_an_excuse_for_another_promise_is_found(self):
        self.change("sim/oracles/commands.cpp", 'lost_journal, "S16"', 'lost_journal, "S1"')
        self.assertRaisesRegex(ValueError, "lost_journal does not name S1", self.tool.stale, self.folder)

    def test_an_excuse_for_the_rest_of_a_life_is_found(self):
        self.change("sim/oracles/losses.cpp", "lasts(crash_loop_at_[o])", "world_.faults.ever_took(Fault::crash_loop)")
        self.assertRaisesRegex(ValueError, "losses.cpp asks whether a fault ever", self.tool.stale, self.folder)


class Citations(Folder):
    def said(self, text, name="core/step.cpp"):
        self.write("docs/etcd-facts.md", "# etcd facts\n\n### Adding a member\n")
        self.write("core/step.hpp", "")
        return " ".join(citations.problems_in(self.folder, name, text, {"S5", "R14"}))

    def test_a_document_or_section_that_is_not_there_is_found(self):
        self.assertIn("core/step.cpp:2: there is no docs/none.md", self.said("\n// docs/none.md"))
        self.assertIn("no section #removing", self.said("// (docs/etcd-facts.md#removing)."))
        self.assertIn("no section #none", self.said("[here](#none)", "docs/etcd-facts.md"))

    def test_a_file_that_is_not_there_is_found(self):
        self.assertIn("there is no core/none.hpp", self.said("// See core/none.hpp."))

    def test_an_unknown_id_is_found_in_comments_only(self):
        for text in ("// One at a time (C3, S5).", "int a;  // C3: one at a time"):
            self.assertIn("no promise and no rule has the id C3", self.said(text), text)
        for text in ('say("C3");  // as "C3"', "int C3 = 0;"):
            self.assertEqual("", self.said(text), text)

    def test_a_numbered_sheet_is_found(self):
        for text in ("// (etcd facts 5)", "// (etcd\n// facts 12.2)", "// etcd-measured 4", "// etcd-measured.md 1.3",
                     "// requirements C2", "// Requirements\n    // C2.", "// incident A9", "// simulator.md 3.3",
                     "source simulator.md 3.3"):
            self.assertNotEqual("", self.said(text), text)

    def test_what_exists_may_be_cited(self):
        for text in ("// S5, R14: docs/etcd-facts.md#adding-a-member, core/step.hpp.", "// requirements of etcd"):
            self.assertEqual("", self.said(text), text)
        self.assertEqual("", self.said("see etcd-facts.md#adding-a-member", "docs/glossary.md"))


class BuiltSite(Folder):
    def said(self, html, markdown=""):
        self.write("docs/a.md", markdown)
        self.write("site/docs/a.html", '<h1 id="a">A</h1>' + html)
        return " ".join(built_site.problems(self.folder, (self.folder / "site").resolve()))

    def test_a_missing_page_picture_or_anchor_is_found(self):
        self.assertIn("has no b.html", self.said('<a href="b.html">'))
        self.assertIn("has no b.svg", self.said('<img src="b.svg">'))
        self.assertIn("has no anchor a.html#b", self.said('<a href="a.html#b">'))

    def test_code_that_became_prose_is_found(self):
        self.assertIn("as prose", self.said("<p>quorate up</p>", "1. Run:\n\n       quorate up\n"))

    def test_a_whole_site_passes(self):
        self.assertEqual("", self.said('<a href="#a"><a href="https://etcd.io"><pre>quorate up</pre>', "Run:\n\n    quorate up\n"))


class Commands(unittest.TestCase):
    def said(self, text):
        programs = {name: commands.verbs_in((ROOT / page).read_text()) for name, page in commands.REFERENCES.items()}
        return " ".join(commands.problems_in("docs/a.md", text, programs))

    def test_an_unknown_verb_is_found(self):
        self.assertIn("has no verb restore now", self.said("Run `quorate\nrestore now`."))

    def test_an_option_of_the_other_program_is_found_on_a_continued_line(self):
        self.assertIn("has no option --namespace", self.said("    a$ sudo quorate status \\\n      --namespace db\n"))

    def test_the_options_of_a_quoted_command_are_not_those_of_the_verb(self):
        self.assertEqual("", self.said("    quorate migrate apply --approve ID --then 'cp --backup a b'\n"))


class Diary(unittest.TestCase):
    def said(self, text):
        return " ".join(diary.problems_in("docs/a.md", text))

    def test_each_sign_of_a_diary_is_found(self):
        for text in ("| 2027-01-04, 2 cores |", "It failed with seed 3148820.", "`quorate sim swarm --seeds 3100001..3400000`",
                     "    FAIL safety S5 seed=24258", "Its cause is mended.", "**missed**", "It missed the target.",
                     "See issue\n97.", "As in #97."):
            self.assertIn("docs/a.md:2", self.said("# A\n" + text), text)

    def test_examples_and_the_issues_of_etcd_pass(self):
        for text in ("`--at 2026-12-22T14:03:00Z`", "`tools/sim run --seed 7`", "`--seeds 1..20000`", "etcd#13766",
                     "    command   #101 promote member", "[a](b.md#2-steps)", "We recommended it.", "`missed_restore`",
                     "A replica that missed a restore parks.", "```console\n$ quorate explain\nUTC on 2027-01-05,\n```"):
            self.assertEqual("", self.said(text), text)


class RuleIds(unittest.TestCase):
    def test_a_rule_without_a_test_is_found(self):
        said = " ".join(rule_ids.problems(rule_ids.dump(DUMP), {"a_test.cpp": "D01"}))
        for rule in ("P03", "X08", "N12", "E04"):
            self.assertIn(rule, said)
        self.assertNotIn("D01", said)


class Headers(Folder):
    def said(self):
        return " ".join(headers.problems(self.folder, ["core"], COMPILER))

    def test_a_header_that_needs_another_first_is_found(self):
        self.write("core/base/a.hpp", "#pragma once\nstd::string name();\n")
        self.assertIn("core/base/a.hpp does not compile alone", self.said())

    def test_what_its_source_includes_first_is_not_taken_for_whole(self):
        self.write("core/base/a.hpp", "#pragma once\nstd::string name();\n")
        self.write("core/base/a.cpp", '#include "core/base/a.hpp"\n')
        self.assertIn("core/base/a.hpp does not compile alone", self.said())

    def test_a_whole_header_passes(self):
        self.write("core/base/a.hpp", "#pragma once\n#include <string>\nstd::string name();\n")
        self.assertEqual("", self.said())

    def test_a_heavy_header_is_left_out_also_when_reached_through_ours(self):
        self.write("core/base/a.hpp", "#include <grpcpp/grpcpp.h>\n")
        self.write("core/base/b.hpp", '#include "core/base/a.hpp"\n')
        self.assertIn("blind", self.said())


class Excerpts(unittest.TestCase):
    CODE = "int a;  // one\nint b;\nint c;\n"

    def said(self, text):
        read = {"core/a.cpp": self.CODE}.get
        return " ".join(excerpts.problems_in("README.md", text, read))

    def test_what_the_source_does_not_have_is_found(self):
        for block in ("    int a;\n    int d;\n", "    int b;\n    int a;\n"):
            self.assertIn("core/a.cpp does not have", self.said("See `core/a.cpp`:\n\n" + block))
            self.assertIn("core/a.cpp does not have",
                          self.said("## `core/a.cpp`\n```cpp\n" + block + "```\n"))

    def test_a_source_that_is_gone_or_not_named_is_found(self):
        self.assertIn("there is no core/b.cpp", self.said("See `core/b.cpp`:\n\n    int a;\n"))
        self.assertIn("names no source file", self.said("See:\n```cpp\nint a;\n```\n"))

    def test_an_excerpt_with_other_comments_and_spaces_passes(self):
        self.assertEqual("", self.said("See `core/a.cpp`:\n\n    int  a;  // first\n\n    int c;\n\nend"))
        self.assertEqual("", self.said("A command:\n\n    quorate up\n"))


class Readme(unittest.TestCase):
    PAGE = ("## What else it does\n\n| task | on servers | in Kubernetes |\n|---|---|---|\n"
            "| scale | [so](docs/a) | [so](docs/b) |\n\n## What it promises\n\n- No loss.\n")

    def said(self, page, *tried):
        return " ".join(readme.problems_in(page, tried))

    def test_an_empty_cell_is_found(self):
        self.assertIn("in Kubernetes", self.said(self.PAGE.replace("[so](docs/b)", ""), "scale", "No loss"))

    def test_a_promise_or_task_without_a_case_is_found(self):
        self.assertIn("'No loss.'", self.said(self.PAGE, "scale"))
        self.assertIn("'scale'", self.said(self.PAGE, "No loss"))

    def test_a_case_of_a_promise_that_is_gone_is_found(self):
        self.assertIn("'No wait'", self.said(self.PAGE, "scale", "No loss", "No wait"))

    def test_a_whole_page_passes(self):
        self.assertEqual("", self.said(self.PAGE, "scale", "No loss"))


class Parsers(unittest.TestCase):
    def test_a_parser_without_limits_is_found(self):
        for call in ("Json::parse(text)", "nlohmann::ordered_json::parse(text)", "YAML::LoadFile(name)"):
            self.assertTrue(list(parsers.problems_in("adapters/places/pod/a.cpp", call)), call)

    def test_the_readers_pass(self):
        self.assertFalse(list(parsers.problems_in("adapters/places/pod/a.cpp", "parse_json(text)")))
        self.assertFalse(list(parsers.problems_in("adapters/json/reader.cpp", "json::parse(text)")))


class Exits(unittest.TestCase):
    def test_a_verb_that_chooses_an_exit_code_is_found(self):
        self.assertTrue(list(exits.problems_in("tools/quorate/verbs/a.cpp", "return Exit::usage;")))
        self.assertFalse(list(exits.problems_in("tools/cli/failure.cpp", "return Exit::usage;")))


class Source(unittest.TestCase):
    def test_comments_and_literals_are_blanked_and_lines_kept(self):
        text = 'int a; // time(0)\nauto b = "now()"; /* x\ny */ char c = \'"\'; int d;\n'
        bare = source.code(text)
        self.assertEqual(text.count("\n"), bare.count("\n"))
        self.assertNotIn("now", bare)
        self.assertNotIn("time", bare)
        self.assertIn("int d;", bare)


if __name__ == "__main__":
    DUMP, ROOT, COMPILER = sys.argv[1], Path(sys.argv[2]), sys.argv[3:]
    unittest.main(argv=sys.argv[:1])
