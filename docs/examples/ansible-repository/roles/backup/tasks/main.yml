- name: Store the encryption token
  ansible.builtin.copy:
    content: "{{ backup_token }}\n"
    dest: /root/backup-token
    mode: "0600"

- name: Install the units
  ansible.builtin.template:
    src: "{{ item }}.j2"
    dest: "/etc/systemd/system/{{ item }}"
    mode: "0644"
  loop: [backup.service, backup.timer]
  notify: Restart the timer
