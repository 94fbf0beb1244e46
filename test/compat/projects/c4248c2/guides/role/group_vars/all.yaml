journal:
  maxUse: 500M
