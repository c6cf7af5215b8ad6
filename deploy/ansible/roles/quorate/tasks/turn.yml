---
# A server goes on with the new program, and its etcd is not restarted. If the cluster is not
# healthy afterwards, the play ends before the next server gets that program.
- name: Upgrade the package of {{ quorate_turn }}
  when: inventory_hostname == quorate_turn and quorate_installed.stat.exists
  any_errors_fatal: true
  block:
    - name: Install the package
      ansible.builtin.import_tasks: package.yml

    - name: Wait until the cluster is healthy again
      ansible.builtin.command:
        argv: [quorate, wait, --timeout, "{{ quorate_timeout }}"]
      when: quorate_by_apt is changed or quorate_by_dnf is changed
      changed_when: false
