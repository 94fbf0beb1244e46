/* evidence
needs: own hosts
keepsDefaultCluster: true
covers: [kube/drift, roles/control-plane-config]
proves:
  Repair of deleted and edited files and objects: cluster with stubs
*/

import { afterAll, describe, expect, it } from 'vitest';
import { kubeletConfig } from '../../kube/paths.ts';
import { resetHosts, shortenLookups, statusOf, useShape } from '../e2e/cluster.ts';
import { changed, expectSuccess, playbookArgs, runNode, type SiteRun, ssh } from '../e2e/site.ts';
import type { Shape } from '../lab/shape.ts';
import { host, kubectl, listFiles, listObjects, marker, type Subject, stamp } from './drift-subjects.ts';
import { atText, killAt } from './kill-playbook.ts';

/**
 * Deletes each file and API object of a cluster of one machine, and edits each that is configuration. With
 * KONVERGE_CHECKOUT, it runs the `site` of that checkout, which need not know kubeadm.repairDrift.
 */

const checkout = process.env['KONVERGE_CHECKOUT'];
const shape: Shape = { controlPlane: [host], vars: { verify: { stableSeconds: 0, ...(checkout && { seconds: 60 }) } } };
const repair = checkout === undefined ? ['-e', 'kubeadm.repairDrift=true'] : [];
const siteArgs = (...args: readonly string[]) => playbookArgs('playbooks/site.ts', [...useShape(shape), ...args]);
const site = (...args: readonly string[]) => runNode(siteArgs(...args), checkout);
const shell = (commands: readonly string[]) => ssh(host, 'sh -e', commands.join('\n'));

/** A subject is in the first batch that matches it. One run of site follows the damage of a whole batch. */
const batches: Readonly<Record<string, RegExp>> = {
  'the binding of admin.conf': /kubeadm:cluster-admins/,
  'shared keys': /\/pki\/(?:(?:etcd\/|front-proxy-)?ca\.|sa\.|kubelet-client)/,
  'kubeconfigs and certificates': /^\/etc\/kubernetes\/(?:pki\/|[\w-]+\.conf$)/,
  manifests: /^\/etc\/kubernetes\/manifests\//,
  "the kubelet's settings": /^\/var\/lib\/kubelet\/|^ConfigMap .*\/kubelet-config/,
  'kubeadm-config and the Corefile': /^ConfigMap .*\/(?:kubeadm-config|coredns)/,
  "the packages' files": /^\/usr\/(?:bin|lib)\//,
  'other files': /^\//,
  'other objects': /./,
};

const batchOf = ({ name }: Subject) => Object.entries(batches).find(([, pattern]) => pattern.test(name))?.[0];

function findDamaged(subjects: readonly Subject[]): readonly Subject[] {
  const names = shell(subjects.map(({ name, isIntact }) => `{ ${isIntact}; } 2>/dev/null || echo '${name}'`)).split(
    '\n',
  );
  return subjects.filter(({ name }) => names.includes(name));
}

/** Whether a note or an error has the subject and a command. */
const isNamed = ({ stdout }: SiteRun, { name }: Subject): boolean =>
  stdout
    .split('\n')
    .some(
      (line) =>
        /"type":"(?:note|host-failed)"/.test(line) &&
        line.includes(`${name} `) &&
        /`(?:apt-get|kubectl|npx konverge|scp) /.test(line),
    );

const totals = { restored: 0, named: 0, missed: 0 };

/** Returns the subjects that site has missed, and its unexpected errors. */
function sweep(batch: string, damage: 'delete' | 'edit'): readonly string[] {
  const subjects = [...listFiles(), ...listObjects()].filter(
    (subject) => batchOf(subject) === batch && subject[damage],
  );
  expect(subjects).not.toEqual([]);
  shell(subjects.flatMap((subject) => subject[damage] ?? []));
  expect(findDamaged(subjects)).toEqual(subjects);
  if (batch === 'manifests') awaitApiDown();
  const run = site(...repair);
  const left = findDamaged(subjects);
  const missed = left.filter((subject) => !isNamed(run, subject)).map(({ name }) => name);
  const counts = { restored: subjects.length - left.length, named: left.length - missed.length, missed: missed.length };
  for (const key of ['restored', 'named', 'missed'] as const) totals[key] += counts[key];
  const errors = run.failures.map(({ error }) => error.message);
  process.stdout.write(
    `${damage} ${batch}: ${JSON.stringify({ ...counts, seconds: Math.round(run.seconds), errors, names: missed })}\n`,
  );
  shell(left.map(({ putBack }) => putBack));
  if (missed.length > 0 && run.code !== 0) recover();
  const mayFail = counts.named > 0 && batch !== 'other objects';
  return [...missed, ...(mayFail ? [] : errors)];
}

const awaitApiDown = () => shell([`timeout 180 sh -c 'while pgrep -x kube-apiserver; do sleep 1; done'`]);

/** Lets the programs read what the test has put back. */
function recover(): void {
  shell([
    'systemctl daemon-reload && systemctl restart kubelet',
    `timeout 300 sh -c 'until ${kubectl} get --raw /readyz; do sleep 2; done'`,
    `${kubectl} -n kube-system delete pods -l 'k8s-app in (kube-dns, kube-proxy)' --wait=false`,
  ]);
}

afterAll(() => void process.stdout.write(`drift sweep: ${JSON.stringify(totals)}\n`));

it('site builds the cluster', () => {
  resetHosts(shape);
  shortenLookups(host);
  shell([`touch ${stamp}`]);
  expect(site(...repair)).toMatchObject({ code: 0, failures: [] });
});

for (const batch of Object.keys(batches))
  for (const damage of batch === 'shared keys' ? (['delete'] as const) : (['edit', 'delete'] as const))
    it(`site restores or names each subject: ${damage} ${batch}`, () => {
      expect(sweep(batch, damage)).toEqual([]);
    });

describe.skipIf(checkout !== undefined)('afterwards', () => {
  it('a typo in the only API server is listed by --check, and the command of status repairs it, also after a kill', async () => {
    shell([`sed -i 's/--allow-privileged/--${marker}/' /etc/kubernetes/manifests/kube-apiserver.yaml`]);
    awaitApiDown();
    const findCommand = () => statusOf(shape).status.findings[0]?.command;
    const args = ['--tags', 'control-plane-repair', ...repair];
    await expect.poll(findCommand, { timeout: 180_000 }).toBe(`npx konverge site ${args.join(' ')}`);
    const noted = site('--tags', 'control-plane-repair', '-e', 'kubeadm.repairDrift=false');
    expect([changed(noted), noted.stdout]).toEqual([
      [],
      expect.stringContaining(`differs from the project in --${marker}`),
    ]);
    const check = expectSuccess('site --check', site('--check', ...repair));
    expect(changed(check)).toContain(`${host} control-plane-repair static-pod kube-apiserver`);
    expect((await killAt(atText('"static-pod"'), siteArgs(...args))).killedAt).toBeDefined();
    expectSuccess('site', site(...repair));
  });

  it('the repair of a kubelet that is open to everybody can be repeated after a kill', async () => {
    const open = '/anonymous:/{n;s/false/true/}; s/mode: Webhook/mode: AlwaysAllow/';
    const requestPods = () => shell(["curl -sko /dev/null -w '%{http_code}' https://127.0.0.1:10250/pods || :"]);
    shell([`sed -i '${open}' ${kubeletConfig}`, 'systemctl restart kubelet']);
    await expect.poll(requestPods, { timeout: 60_000 }).toBe('200');
    const args = ['--tags', 'kubelet-config', ...repair];
    expect((await killAt(atText(`"id":"${kubeletConfig}"`), siteArgs(...args))).killedAt).toBeDefined();
    expectSuccess('site', site(...args));
    expect(requestPods()).toBe('401');
  });

  it('a name that leaves cluster.certSANs leaves the certificate and kubeadm-config', () => {
    const print = `openssl x509 -text -in /etc/kubernetes/pki/apiserver.crt; ${kubectl} -n kube-system get configmap kubeadm-config -o yaml`;
    const countNames = () => shell([print]).match(/api\.example\.test|192\.0\.2\.7/g)?.length ?? 0;
    const tags = ['--tags', 'control-plane-config'];
    expectSuccess('site', site(...tags, '-e', 'cluster.certSANs=["api.example.test","192.0.2.7"]'));
    expect(countNames()).toBe(4);
    expectSuccess('site', site(...tags));
    expect(countNames()).toBe(0);
  });

  it('site changes nothing, and names no drift', () => {
    const run = expectSuccess('site', site(...repair));
    expect(changed(run)).toEqual([]);
    expect(run.stdout).not.toMatch(/"(?:kubeadm-(?:drift|key-missing|objects-unchecked)|corefile-edited)"/);
  });
});
