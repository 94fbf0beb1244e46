- name: Restart the timer
  ansible.builtin.systemd:
    name: backup.timer
    state: restarted
    enabled: true
    daemon_reload: true
  # In check mode the unit may not exist yet.
  when: not ansible_check_mode
