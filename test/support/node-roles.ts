import type { NodeRoles } from '../../kube/ports.ts';
import { pkg } from '../../lib/index.ts';

/** A worker without a network plugin. */
export const workerRoles: NodeRoles = {
  controlPlane: false,
  node: true,
  etcd: false,
  apiPort: 6443,
  balancer: { port: 8443, livenessPort: 8404 },
  nodePorts: '30000-32767',
  network: [],
};

export const opensslRow = 'openssl\t3\tinstalled\tinstall\n';

/** Adds the output of the package probe, which has no name, on a Debian host. By default, that has openssl. */
export const withOpenssl =
  (answer: (host: string, script: string) => string | undefined, rows = opensslRow) =>
  (host: string, script: string): string | undefined =>
    script.includes(pkg('openssl').probe.script.text) ? `apt\n${rows}# dnf.conf\n` : answer(host, script);
