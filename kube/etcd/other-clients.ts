// Finds the network plugins that keep their state in the cluster's etcd, with certificates that konverge does not manage.

import { lines, type Probe, type Script, sh } from '../../lib/index.ts';
import { named } from '../../lib/internal.ts';

export interface EtcdClient {
  readonly name: string;
  /** Where Kubespray puts its certificates, on every node. */
  readonly folder: string;
  /** How it stops using etcd. */
  readonly migration: string;
}

const knownClients: readonly EtcdClient[] = [
  { name: 'Cilium', folder: '/etc/cilium/certs', migration: 'identity-allocation-mode crd, without a kvstore' },
  { name: 'Calico', folder: '/etc/calico/certs', migration: 'the Kubernetes datastore' },
];

export const printEtcdClients: Script = lines(
  ...knownClients.map(({ name, folder }) => sh`[ ! -e ${`${folder}/ca_cert.crt`} ] || echo ${name}`),
);

export const parseEtcdClients = (output: string): readonly EtcdClient[] =>
  knownClients.filter(({ name }) => output.split('\n').includes(name));

export const etcdClientsProbe: Probe<readonly EtcdClient[]> = {
  script: named('etcd-clients', printEtcdClients),
  parse: (out) => parseEtcdClients(out.toString('utf8')),
  assumed: [],
};
