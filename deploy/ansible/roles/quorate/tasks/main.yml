---
# The role decides nothing about members or data. It calls quorate, and reports what that says.
- name: Check the variables
  ansible.builtin.assert:
    that:
      - quorate_token is defined
      - inventory_hostname in groups[quorate_group] | default([])
    fail_msg: Set quorate_token, and put this host into the group {{ quorate_group }}.
    quiet: true

- name: Look for an installed server
  ansible.builtin.stat:
    path: /etc/quorate/data
  register: quorate_installed

- name: Install the package on new machines
  ansible.builtin.include_tasks: package.yml
  when: quorate_package | length > 0 and not quorate_installed.stat.exists

- name: Upgrade the package on one server after the other
  ansible.builtin.include_tasks: turn.yml
  loop: "{{ ansible_play_batch }}"
  loop_control:
    loop_var: quorate_turn
  when: quorate_package | length > 0

- name: Write the settings
  ansible.builtin.import_tasks: settings.yml

# These come first, since a machine that joins must name the settings that the cluster has.
- name: Apply the settings on servers
  ansible.builtin.command:
    argv: "{{ ['quorate', 'server', 'install'] + quorate_common_words }}"
  when: quorate_installed.stat.exists
  throttle: 1
  register: quorate_applied
  changed_when: (quorate_applied.stdout | from_json).changed is not false

- name: Found or join the cluster
  ansible.builtin.command:
    argv: >-
      {{ ['quorate', 'server', 'install'] + quorate_common_words
         + (['--etcd', quorate_etcd | string] if quorate_etcd else [])
         + (['--from'] + quorate_from if quorate_from else []) }}
  environment: "{{ quorate_store_environment }}"
  when: not quorate_installed.stat.exists
  register: quorate_joined
  changed_when: (quorate_joined.stdout | from_json).changed is not false

- name: Change the cluster through one server
  run_once: true
  block:
    - name: Wait until the cluster is healthy
      ansible.builtin.command:
        argv: [quorate, wait, --timeout, "{{ quorate_timeout }}"]
      changed_when: false

    - name: Run the chosen release of etcd
      ansible.builtin.command:
        argv: "{{ ['quorate', 'upgrade', '--etcd', quorate_etcd | string] + quorate_common_words }}"
      when: quorate_etcd | string | length > 0
      register: quorate_upgraded
      changed_when: (quorate_upgraded.stdout | from_json).changed is not false

    - name: Turn the backup on
      ansible.builtin.command:
        argv: "{{ ['quorate', 'backup', 'enable', '--output', 'json'] + quorate_backup }}"
      environment: "{{ quorate_store_environment }}"
      when: quorate_backup | length > 0
      register: quorate_backed_up
      changed_when: (quorate_backed_up.stdout | from_json).changed is not false
