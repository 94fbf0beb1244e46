/** The account that etcd runs as. */
export const account = 'etcd';

export const etcdUnit = '/etc/systemd/system/etcd.service';
export const etcdBinary = '/usr/local/bin/etcd';

/** etcd's own keys and certificates. The API server's client files are elsewhere, because it mounts their directory. */
export const pkiFolder = '/etc/etcd/pki';
export const caFiles = { certFile: `${pkiFolder}/ca.crt`, keyFile: `${pkiFolder}/ca.key` };
/** Used as the server and peer certificate, and by etcdctl on the host. */
export const memberFiles = { certFile: `${pkiFolder}/member.crt`, keyFile: `${pkiFolder}/member.key` };

/** The initial cluster settings, which etcd reads only while it has no data. */
export const initialEnv = '/etc/etcd/initial.env';

/** Marker file which records that this role created the data directory's content. */
export const memberMarker = '/var/lib/konverge/etcd-member';
