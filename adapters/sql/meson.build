adapters_sql = static_library('adapters_sql', 'connection.cpp', 'mariadb.cpp', 'postgres.cpp', 'sqlite.cpp',
  include_directories: root, link_with: adapters_files, dependencies: [optimized, sqlite, postgres, mariadb], override_options: together)
