const mountState = `mount -t tmpfs none /run && mkdir -p /run/sshd /var/lib/konverge &&
mount -t tmpfs none /var/lib/konverge && exec "$@"`;

/** The `wrap` of an sshd that has its own lock and its own records, and so acts as a separate host. */
export const withOwnState = ['unshare', '--mount', 'sh', '-c', mountState, 'sh'];
