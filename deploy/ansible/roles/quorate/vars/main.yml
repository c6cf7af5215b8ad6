---
quorate_join_port: "{{ (quorate_options.port_base | default(2379) | int) + 3 }}"
quorate_package_copy: "/var/cache/quorate/{{ quorate_package | basename }}"
quorate_common_words: [--output, json, --timeout, "{{ quorate_timeout }}"]
