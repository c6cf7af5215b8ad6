---
# docs/servers/ansible.md describes each variable. quorate_token has no default.
quorate_group: quorate
quorate_package: ""
quorate_etcd: ""
quorate_settings: {}
quorate_options: {}
quorate_backup: []
quorate_store_environment: {}
quorate_from: []
quorate_restore_source: []
quorate_restore_options: []
quorate_restore_approve: ""
quorate_timeout: 5m
