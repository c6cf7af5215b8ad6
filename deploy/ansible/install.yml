---
- name: Install, join and upgrade the servers
  hosts: "{{ quorate_group | default('quorate') }}"
  become: true
  gather_facts: false
  roles: [quorate]
