database:
  maxConnections: 200

# For `konverge postgres`:
# postgres:
#   name: shop
#   password: !env DB_PASSWORD
