# One short round with given steps, and for a long run twenty random ones from a fresh seed. They run
# alone: a round demands that no request fails, and other tests could starve its members.
history = find_program('run')
test('history', history,
  args: ['-seed', '1', '-plan', 'kill-agents,set,partition@leader,restore'],
  env: {'QUORATE_BINARY': quorate.full_path(), 'QUORATE_HISTORY_ETCD': '3.6'}, depends: quorate,
  suite: 'history', is_parallel: false, timeout: 300)
test('history-long', history,
  args: ['-seed', '0', '-rounds', '20'],
  env: {'QUORATE_BINARY': quorate.full_path()}, depends: quorate,
  suite: ['history', 'long'], is_parallel: false, timeout: 7200)
test('history-idle-long', history,
  args: ['-idle', '-seed', '0', '-rounds', '10'],
  env: {'QUORATE_BINARY': quorate.full_path()}, depends: quorate,
  suite: ['history', 'long'], is_parallel: false, timeout: 7200)
test('history-soak-long', history,
  args: ['-soak', '2h', '-seed', '0'],
  env: {'QUORATE_BINARY': quorate.full_path(), 'QUORATE_HISTORY_ETCD': '3.6'}, depends: quorate,
  suite: ['history', 'long'], is_parallel: false, timeout: 9000)
test('history-servers-long', history,
  args: ['-servers', '-seed', '0', '-rounds', '20'],
  env: {'QUORATE_BINARY': quorate.full_path()}, depends: quorate,
  suite: ['history', 'long'], is_parallel: false, timeout: 7200)

# The generator: one plan that meets both laws, and random ones. Like all tests on machines that boot
# systemd, they are long.
laws_env = {'QUORATE_BINARY': quorate.full_path(), 'QUORATE_SHIFTED_CLOCK': shifted_clock.full_path()}
test('history-laws', history,
  args: ['--laws', '-notice', '2s', '-reduce', '0', '-plan', 'servers/busy/stop-unit@a/wipe@b'],
  env: laws_env, depends: [quorate, shifted_clock],
  suite: ['history', 'long'], is_parallel: false, timeout: 900)
test('history-laws-long', history,
  args: ['--laws', '-seed', '0', '-rounds', '50'],
  env: laws_env, depends: [quorate, shifted_clock],
  suite: ['history', 'long'], is_parallel: false, timeout: 28800)
test('history-laws-kubeadm-long', history,
  args: ['--laws', '-places', 'kubeadm', '-seed', '0', '-rounds', '15'],
  env: laws_env, depends: [quorate, shifted_clock],
  suite: ['history', 'long'], is_parallel: false, timeout: 28800)
test('history-laws-pods-long', history,
  args: ['--laws', '--pods', '-seed', '0', '-rounds', '25'],
  env: laws_env, depends: quorate,
  suite: ['history', 'long'], is_parallel: false, timeout: 28800)
