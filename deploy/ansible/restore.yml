---
- name: Restore the running cluster from a backup
  hosts: "{{ quorate_group | default('quorate') }}"
  become: true
  gather_facts: false
  tasks:
    - name: Plan the restore, or carry out an approved plan
      ansible.builtin.import_role:
        name: quorate
        tasks_from: restore
