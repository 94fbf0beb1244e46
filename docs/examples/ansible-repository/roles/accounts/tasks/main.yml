- name: Create the operators
  ansible.builtin.user:
    name: "{{ item }}"
    shell: /bin/bash
  loop: "{{ operators }}"
