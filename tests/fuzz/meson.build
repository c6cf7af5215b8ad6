# Every reader of foreign bytes as a program of libFuzzer. `tools/fuzz` builds and runs them.
fuzzer = ['-fsanitize=fuzzer']
foreach name, libraries : {
  'archive': [adapters_import],
  'backup': [adapters_backup],
  'cluster_record': [core_wire],
  'config': [adapters_vcluster],
  'database': [adapters_disk],
  'join_port': [adapters_servers],
  'journal_export': [adapters_journal],
  'journal_record': [replay_lib],
  'kubernetes_object': [adapters_kube],
  'log': [adapters_disk],
  'report': [adapters_peer],
  'server_step': [adapters_servers],
  'signed_record': [adapters_machine],
  's3_answer': [adapters_object_store],
}
  executable('fuzz_' + name, name + '.cpp', include_directories: root, link_with: libraries, link_args: fuzzer,
    dependencies: [json, openssl, threads])
endforeach
