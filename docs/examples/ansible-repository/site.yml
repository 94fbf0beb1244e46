- name: Configure all hosts
  hosts: all
  become: true
  roles: [motd, accounts, backup]
