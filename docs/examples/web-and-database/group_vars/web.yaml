# `konverge secrets ca` adds shop.ca. See the README.
shop:
  domains: [shop.example.com]
  login: blue
