export const paths = {
  rhel: {
    conf: '/etc/chrony.conf',
    unit: 'chronyd.service',
    drift: '/var/lib/chrony/drift',
    keys: '/etc/chrony.keys',
    options: '-F 2',
  },
  debian: {
    conf: '/etc/chrony/chrony.conf',
    unit: 'chrony.service',
    drift: '/var/lib/chrony/chrony.drift',
    keys: '/etc/chrony/chrony.keys',
    options: '-F 1',
  },
} as const;

export const chronyFiles: readonly string[] = [paths.debian.conf, paths.rhel.conf];
