backup_schedule: daily
