import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { fakeHosts } from '../../lib/testing/index.ts';
import { listCertificates, listConsumers } from '../../roles/kube-certificates/catalog.ts';
import { kubeCertificates } from '../../roles/kube-certificates/index.ts';
import { certificatesProbe, findDueCertificates } from '../../roles/kube-certificates/renew.ts';
import { annotation, reasonToRestart, withAnnotation } from '../../roles/kube-certificates/restart.ts';
import { clusterInput, clusterSettings } from '../support/cluster-settings.ts';
import { inventory } from '../support/kubernetes-hosts.ts';
import { runOn, shells, tempDir } from '../support/resource-harness.ts';

const openssl = (...words: readonly string[]): string =>
  execFileSync('openssl', words, { stdio: ['ignore', 'pipe', 'ignore'] }).toString();

/** A certificate and its key, for so many days. */
function made(folder: string, name: string, days: number): { readonly path: string; readonly key: string } {
  const [path, key] = [join(folder, `${name}.crt`), join(folder, `${name}.key`)];
  const curve = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1', '-nodes'];
  openssl('req', '-x509', ...curve, '-subj', `/CN=${name}`, '-days', String(days), '-keyout', key, '-out', path);
  return { path, key };
}

describe.each(shells)('%s', (shell) => {
  test('which certificates are due, with their keys left where they are', async () => {
    const folder = await tempDir();
    const [fresh, late, torn] = [made(folder, 'fresh', 365), made(folder, 'late', 20), made(folder, 'torn', 365)];
    openssl('ecparam', '-name', 'prime256v1', '-genkey', '-noout', '-out', torn.key);
    const conf = join(folder, 'admin.conf');
    const data = (path: string): string => readFileSync(path).toString('base64');
    const text = `users:\n- user:\n    client-certificate-data: ${data(late.path)}\n    client-key-data: ${data(late.key)}\n`;
    writeFileSync(conf, text);
    const all = [fresh.path, late.path, torn.path, conf, join(folder, 'none.crt')].map((path) => ({
      name: path,
      path,
    }));
    const { code, stdout } = await runOn(shell, certificatesProbe(all).script);
    expect(code).toBe(0);
    expect(stdout.toString()).not.toMatch(/PRIVATE/);
    const seen = certificatesProbe(all).parse(stdout);
    const names = (days: number) => findDueCertificates(seen, seen.now, days).map(({ path }) => path);
    expect(names(90)).toEqual([late.path, torn.path, conf]);
    expect(names(364)).toEqual([late.path, torn.path, conf]);
    expect(names(10)).toEqual([torn.path]);
  });
});

test('an external etcd has no certificates of kubeadm’s', () => {
  const external = {
    endpoints: ['https://10.0.0.51:2379'],
    caFile: '/etc/x/ca.crt',
    certFile: '/etc/x/client.crt',
    keyFile: '/etc/x/client.key',
  };
  const names = (all: readonly { readonly name: string }[]) => all.map(({ name }) => name);
  const outside = clusterSettings({ etcd: { external } });
  expect(names(listCertificates(outside)).filter((name) => name.includes('etcd'))).toEqual([]);
  expect(names(listConsumers(outside))).toEqual(['kube-apiserver', 'kube-controller-manager', 'kube-scheduler']);
  expect(listConsumers(outside)[0]?.paths).toContain('/etc/x/client.crt');
  expect(names(listConsumers(clusterSettings()))[0]).toBe('etcd');
  expect(names(listCertificates(clusterSettings()))).toHaveLength(11);
});

test.each([
  ['as they lie there', { age: 100, youngest: 200, file: 'serial=1', served: 'serial=1' }, ''],
  ['older ones', { age: 300, youngest: 200, file: '', served: '' }, 'started before its certificates were made'],
  [
    'another than the file',
    { age: 100, youngest: 200, file: 'serial=2', served: 'serial=1' },
    'shows the certificate 1',
  ],
  ['nothing: it does not run', { age: undefined, youngest: 200, file: '', served: '' }, 'does not run'],
])('a component runs with %s', (_, use, reason) => {
  expect(reasonToRestart({ manifest: '', ...use }) ?? '').toBe(reason);
});

/** Control planes whose certificates are new, and whose components have run since before. */
const killedBefore = (hasQuorum: boolean) =>
  fakeHosts({
    hosts: inventory,
    answer(_, script) {
      // Nobody answers for etcd either.
      if (script === '' || script.includes('alarm list')) return '';
      if (script.includes('dpkg-query')) return 'apt\nopenssl\t3\tinstalled\tinstall\n# dnf.conf\n';
      if (script.includes('etimes')) return `100\n50\nserial=1\nserial=1\n${manifest}`;
      if (script.includes('client-key-data')) return 'now 1766480000';
      if (script.includes('until e endpoint health')) return hasQuorum ? 'yes' : '';
      return 'no';
    },
  });
const manifest = 'kind: Pod\nmetadata: {}\n';
const said = async (step: 'renew' | 'take-up', hasQuorum = true): Promise<readonly string[]> => {
  const done = await killedBefore(hasQuorum).run(kubeCertificates({ ...clusterInput(), step }), 'mn02');
  return done.said().filter((each) => !/haproxy/.test(each));
};

test('a run that was killed between renewal and restart: the next restarts each, with health between', async () => {
  expect(await said('renew')).toEqual([]);
  expect(await said('take-up')).toEqual([
    'mn02: certificates-in-use etcd',
    'mn02: gate etcd is whole with mn02',
    'mn02: certificates-in-use kube-apiserver',
    'mn02: gate the API server of mn02 is ready',
    'mn02: certificates-in-use kube-controller-manager',
    'mn02: gate kube-controller-manager-mn02 is Ready',
    'mn02: certificates-in-use kube-scheduler',
    'mn02: gate kube-scheduler-mn02 is Ready',
  ]);
});

test('where members of etcd let nobody in, all of them restart at once', async () => {
  expect(await said('renew', false)).toEqual(['mn02: certificates-in-use etcd']);
});

test('a manifest gets a note, and is otherwise the same', () => {
  const text = `apiVersion: v1
kind: Pod
metadata:
  creationTimestamp: null
  labels:
    component: kube-scheduler
spec:
  containers:
  - command: [kube-scheduler, --port=0]
    livenessProbe: {httpGet: {port: 10259, scheme: HTTPS}}
`;
  const changed = parse(withAnnotation(text, 'one'));
  const before = parse(text);
  expect(changed).toEqual({ ...before, metadata: { ...before.metadata, annotations: { [annotation]: 'one' } } });
  expect(parse(withAnnotation(withAnnotation(text, 'one'), 'two')).metadata.annotations).toEqual({
    [annotation]: 'two',
  });
  expect(() => withAnnotation('', 'one')).toThrow('holds no pod');
});
