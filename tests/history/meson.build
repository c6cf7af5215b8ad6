# One short round with given steps, and for a long run random ones from fresh seeds. They run
# alone: a round demands that no request fails, and other tests could starve its members.
history = find_program('run')
test('history', history,
  args: ['-seed', '1', '-plan', 'kill-agents,set,partition@leader,restore'],
  env: {'QUORATE_BINARY': quorate.full_path(), 'QUORATE_HISTORY_ETCD': '3.6'}, depends: quorate,
  suite: 'history', is_parallel: false, timeout: 300)
foreach name, flags : {'1': [], '2': [], 'servers-1': ['-servers'], 'servers-2': ['-servers'], 'idle': ['-idle']}
  test('history-' + name, history,
    args: flags + ['-seed', '0', '-rounds', '10'],
    env: {'QUORATE_BINARY': quorate.full_path()}, depends: quorate,
    suite: ['history', 'long'], is_parallel: false, timeout: 7200)
endforeach
foreach halves : ['1', '2']
  test('history-halves-' + halves, history,
    args: ['-servers', '-halves', halves, '-seed', '0', '-rounds', '10', '-set', 'quorum_lost_after=5s',
      '-plan', 'lose-half,cut-halves,cut-halves,lose-half'],
    env: {'QUORATE_BINARY': quorate.full_path(), 'QUORATE_HISTORY_ETCD': '3.6'}, depends: quorate,
    suite: ['history', 'long'], is_parallel: false, timeout: 7200)
endforeach
test('history-soak', history,
  args: ['-soak', '2h', '-seed', '0'],
  env: {'QUORATE_BINARY': quorate.full_path(), 'QUORATE_HISTORY_ETCD': '3.6'}, depends: quorate,
  suite: ['history', 'long'], is_parallel: false, timeout: 9000)

# The generator: one plan that meets both laws, and random ones. `--full` only compiles it.
laws_env = {'QUORATE_BINARY': quorate.full_path(), 'QUORATE_SHIFTED_CLOCK': shifted_clock.full_path()}
test('history-laws', history,
  args: ['--laws', '-notice', '2s', '-reduce', '0', '-plan', 'servers/busy/stop-unit@a/wipe@b'],
  env: laws_env, depends: [quorate, shifted_clock],
  suite: ['history', 'long'], is_parallel: false, timeout: 900)
# For each place: its flags, the number of tests, and the rounds of each test.
foreach place, how : {'machines': [[], 7, 7], 'kubeadm': [['-places', 'kubeadm'], 3, 5], 'pods': [['--pods'], 4, 7]}
  foreach number : range(1, how[1] + 1)
    test(f'history-laws-@place@-@number@', history,
      args: ['--laws'] + how[0] + ['-seed', '0', '-rounds', how[2].to_string()],
      env: laws_env, depends: [quorate, shifted_clock],
      suite: ['history', 'long'], is_parallel: false, timeout: 7200)
  endforeach
endforeach
