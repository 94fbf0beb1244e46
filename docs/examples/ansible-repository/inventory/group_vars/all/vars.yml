domain: example.com
motd_contact: "ops@{{ domain }}"
operators: [ada, grace]
backup_token: "{{ vault_backup_token }}"
