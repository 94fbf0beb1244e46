# `konverge secrets generate` adds passwords.blue, passwords.green and passwords.reports. See the README.
admins:
  users:
    alice:
      comment: Alice Example
      # An example. Its private key was not kept.
      keys: [ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIBiPSuBv9XBg/MSmaOeh4pN4IzpuUk6idF5f/et8cY8x alice@example.com]
  former: [mallory]
