website:
  name: www.example.com
  certificate: !env SITE_CERTIFICATE
  key: !env SITE_KEY
