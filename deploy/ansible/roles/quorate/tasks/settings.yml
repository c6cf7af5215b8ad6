---
- name: Make /etc/quorate
  ansible.builtin.file:
    path: /etc/quorate
    state: directory
    owner: root
    mode: "0755"

- name: Write the token
  ansible.builtin.copy:
    content: "{{ quorate_token }}\n"
    dest: /etc/quorate/token
    owner: root
    mode: "0600"
  no_log: true

# Arguments of etcd may hold a secret.
- name: Write quorate.yaml
  ansible.builtin.template:
    src: quorate.yaml.j2
    dest: /etc/quorate/quorate.yaml
    owner: root
    mode: "0600"
