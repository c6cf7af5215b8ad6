# Rules about the code itself. Each check is a Python program that prints everything that it found. bites_test.py
# tests that each check finds deliberate mistakes.
python = find_program('python3')
nm = find_program('nm').full_path()
source_root = meson.project_source_root()
compile_with = compiler.cmd_array()

core_dump = executable('core_dump', 'dump.cpp', include_directories: root, link_with: [core, core_server],
  dependencies: [optimized, dependency('nlohmann_json', include_type: 'system')])

# Otherwise Python leaves bytecode in the source tree.
quiet = environment({'PYTHONDONTWRITEBYTECODE': '1'})

test('includes', python, args: [files('includes.py'), source_root],
  env: quiet, suite: ['architecture', 'short'])
test('blind', python, args: [files('blind.py'), source_root], env: quiet, suite: ['architecture', 'short'])
test('citations', python, args: [files('citations.py'), source_root], env: quiet, suite: ['architecture', 'short'])
test('commands', python, args: [files('commands.py'), source_root], env: quiet, suite: ['architecture', 'short'])
test('diary', python, args: [files('diary.py'), source_root], env: quiet, suite: ['architecture', 'short'])
test('excerpts', python, args: [files('excerpts.py'), source_root], env: quiet, suite: ['architecture', 'short'])
test('exits', python, args: [files('exits.py'), source_root], env: quiet, suite: ['architecture', 'short'])
test('parsers', python, args: [files('parsers.py'), source_root], env: quiet, suite: ['architecture', 'short'])
test('readme', python, args: [files('readme.py'), source_root], env: quiet, suite: ['architecture', 'short'])
test('site', python, args: [files('built_site.py'), source_root], env: quiet, suite: ['architecture'], timeout: 300)
test('words', python, args: [files('words.py'), source_root], env: quiet, suite: ['architecture', 'short'])
test('symbols', python, args: [files('symbols.py'), nm, 'core', core_base, core_model, core_facts,
  core_rules, core_lifecycles, core, core_consensus, core_server, core_process, core_checkup, core_merging], env: quiet, suite: ['architecture', 'short'])
test('sim_symbols', python, args: [files('symbols.py'), nm, 'sim', core_engine, sim_apart, sim_enumerate, sim_lib],
  env: quiet, suite: ['architecture', 'short'])
test('rules_doc', python, args: [files('../../tools/rules-doc'), core_dump, source_root],
  env: quiet, suite: ['architecture', 'short'])
test('guarantees_doc', python, args: [files('../../tools/guarantees-doc'), source_root],
  env: quiet, suite: ['architecture', 'short'])
test('rule_ids', python, args: [files('rule_ids.py'), core_dump, source_root],
  env: quiet, suite: ['architecture', 'short'])
header_folders = get_option('product') ? 'core,adapters,sim,replay,incident' : 'core,sim,replay'
test('headers', python, args: [files('headers.py'), source_root, header_folders, compile_with],
  env: quiet, suite: ['architecture', 'long'], timeout: 1800)
test('bites', python, args: [files('bites_test.py'), core_dump, source_root, compile_with],
  env: quiet, suite: ['architecture', 'short'], timeout: 300)

if get_option('product')
  test('parts', python, args: [files('../../tools/parts'), 'check', meson.project_build_root()],
    env: quiet, suite: ['architecture', 'short'])

  # Reads exported files, so it needs the journal's adapter. Core and replay are those of the product.
  test('golden_journals', executable('golden_journals', 'golden_journals_test.cpp',
    include_directories: root, link_with: [adapters_journal, replay_lib], dependencies: gtest_main),
    env: {'QUORATE_GOLDEN': source_root / 'tests/golden/journals'}, suite: ['architecture', 'short-up'])
endif
