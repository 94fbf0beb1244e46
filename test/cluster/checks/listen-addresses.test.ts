import { expect, test } from 'vitest';
import { type Layers, verdicts } from './verdicts.ts';

const metrics = 'kubeadm: { etcdExtraArgs: { listen-metrics-urls: "http://127.0.0.1:2381,http://192.168.10.1:2381" } }';
const scheduler = 'kubeadm: { schedulerExtraArgs: { bind-address: 192.168.10.2 } }';
const external = 'etcd: { extraArgs: { listen-metrics-urls: "http://192.168.10.1:2381" } }';

test.each<[Layers, string[]]>([
  [{ controlPlane: metrics }, ['error kubeadm.etcdExtraArgs.listen-metrics-urls']],
  [{ controlPlane: scheduler }, ['error kubeadm.schedulerExtraArgs.bind-address']],
  [{ all: 'cluster: { etcd: external }', etcd: external }, ['error etcd.extraArgs.listen-metrics-urls']],
  [{ mn01: metrics, mn02: scheduler }, []],
  [{ controlPlane: `${metrics}, sysctl: { net.ipv4.ip_nonlocal_bind: 1 }` }, []],
])('%j has the errors %j', (layers, errors) => {
  expect(verdicts(layers).filter((verdict) => verdict.startsWith('error'))).toEqual(errors);
});
