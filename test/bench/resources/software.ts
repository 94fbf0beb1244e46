interface Definition {
  /** Packages of Debian 12. */
  readonly packages: readonly string[];
  /** They run only during the cases that need them. */
  readonly units?: readonly string[];
}

export type Software = 'apt' | 'certbot' | 'git' | 'mariadb' | 'nginx' | 'postgres' | 'python' | 'ufw';

/** What cases need on the host. */
export const software: Readonly<Record<Software, Definition>> = {
  apt: { packages: ['apt-utils', 'gnupg'] },
  certbot: { packages: ['certbot', 'pebble'] },
  git: { packages: ['git'] },
  mariadb: { packages: ['mariadb-server'], units: ['mariadb'] },
  nginx: { packages: ['nginx'], units: ['nginx'] },
  postgres: { packages: ['postgresql'], units: ['postgresql@15-main'] },
  python: { packages: ['python3-venv'] },
  ufw: { packages: ['ufw'] },
};
