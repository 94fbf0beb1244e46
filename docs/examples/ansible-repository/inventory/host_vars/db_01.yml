backup_schedule: hourly
