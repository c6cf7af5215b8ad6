core_engine = static_library('core_engine', 'engine.cpp', 'migration.cpp', 'backup_run.cpp', include_directories: root,
  link_with: core, override_options: together, dependencies: optimized)
