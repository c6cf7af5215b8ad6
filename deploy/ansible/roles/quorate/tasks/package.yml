---
- name: Make a directory for the package
  ansible.builtin.file:
    path: "{{ quorate_package_copy | dirname }}"
    state: directory
    mode: "0755"

- name: Copy the package
  ansible.builtin.copy:
    src: "{{ quorate_package }}"
    dest: "{{ quorate_package_copy }}"
    mode: "0644"

- name: Install the package with apt
  ansible.builtin.apt:
    deb: "{{ quorate_package_copy }}"
    allow_downgrade: true
  when: quorate_package.endswith('.deb')
  register: quorate_by_apt

# The file comes from the control machine, and not from a repository with a key.
- name: Install the package with dnf
  ansible.builtin.dnf:
    name: "{{ quorate_package_copy }}"
    allow_downgrade: true
    disable_gpg_check: true
  when: not quorate_package.endswith('.deb')
  register: quorate_by_dnf
