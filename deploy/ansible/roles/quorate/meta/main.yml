---
galaxy_info:
  role_name: quorate
  author: Quorate
  description: Installs, joins, upgrades and restores the servers of an etcd cluster that Quorate runs
  license: Apache-2.0
  min_ansible_version: "2.14"
dependencies: []
