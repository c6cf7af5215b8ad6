---
# Without quorate_restore_approve this only shows a plan. The server keeps that plan, so both runs
# must begin with the same host.
- name: Plan a restore
  when: quorate_restore_approve | string | length == 0
  run_once: true
  block:
    - name: Make the plan
      ansible.builtin.command:
        argv: >-
          {{ ['quorate', 'restore', 'plan', '--output', 'json'] + quorate_restore_source
             + quorate_restore_options }}
      environment: "{{ quorate_store_environment }}"
      register: quorate_planned
      changed_when: false

    - name: Show the plan, whose plan_id is the value for quorate_restore_approve
      ansible.builtin.debug:
        msg: "{{ quorate_planned.stdout | from_json }}"

- name: Carry out the approved plan
  ansible.builtin.command:
    argv: >-
      {{ ['quorate', 'restore', 'apply', '--approve', quorate_restore_approve | string]
         + quorate_common_words + quorate_restore_source }}
  environment: "{{ quorate_store_environment }}"
  when: quorate_restore_approve | string | length > 0
  run_once: true
  register: quorate_restored
  changed_when: (quorate_restored.stdout | from_json).changed is not false
