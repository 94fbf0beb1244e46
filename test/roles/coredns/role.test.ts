import { expect, test } from 'vitest';
import type { z } from 'zod';
import { fakeHosts } from '../../../entries/testing.ts';
import { dnsResources } from '../../../kube/api/dns-resources.ts';
import { fileExistsProbe } from '../../../kube/api/record.ts';
import { coredns } from '../../../roles/coredns/index.ts';
import { corednsNameServers } from '../../../roles/coredns/name-servers.ts';
import { apiServerOn, inventory, kubeadmStateOutput, runsProbe } from '../../support/kubernetes-hosts.ts';
import { corefile } from './default-corefile.ts';

const marker = '/etc/kubernetes/konverge/coredns';
const single = corefile.replace('/etc/resolv.conf', '9.9.9.9 9.9.9.9');
const upstreams = { upstreams: ['9.9.9.9'] };
const cluster = (text: string, original?: object, pending = false, options?: object): string =>
  `${original === undefined ? '' : JSON.stringify({ version: 1, original, pending, options })}\n7\n${text}`;
const root = { '.': ['/etc/resolv.conf'] };

async function run(vars: z.input<typeof coredns.schema>, state: string | undefined, on = 'mn01', check = false) {
  const hosts = fakeHosts({
    hosts: inventory,
    state: { files: { [marker]: '' } },
    answer(_, script) {
      if (runsProbe(script, fileExistsProbe(marker))) return 'yes\n';
      if (['resources', 'placement'].some((part) => runsProbe(script, fileExistsProbe(`${marker}-${part}`)))) return '';
      if (state === undefined) return kubeadmStateOutput.bare;
      return runsProbe(script, corednsNameServers(new Map(), apiServerOn(on)).probe)
        ? state
        : kubeadmStateOutput.controlPlane;
    },
  });
  const { appliedChanges } = await hosts.run(coredns(vars), on, { check });
  return appliedChanges
    .filter(({ name }) => name === 'coredns Corefile')
    .flatMap(({ changes }) => changes.map(({ path, text }) => text?.after ?? path));
}

const sequential = { forward: { policy: 'sequential', preferUdp: true, forceTcp: false } } as const;
const withOptions = corefile.replace('1000', '1000\n       policy sequential\n       prefer_udp');
const unset = { policy: null, prefer_udp: null, force_tcp: null };
const restart = 'restart the CoreDNS pods';

test.each<[string, z.input<typeof coredns.schema>, string, readonly string[]]>([
  ['a new upstream', upstreams, cluster(corefile), [single, restart]],
  ['a converged cluster', upstreams, cluster(single, root), []],
  ['a run killed before the Corefile changed', upstreams, cluster(corefile, root, true), [single, restart]],
  ['a run killed before the restart', upstreams, cluster(single, root, true), [restart]],
  ['a removed upstream', {}, cluster(single, root), [corefile, restart]],
  ['a removal killed before the restart', {}, cluster(corefile, root, true), [restart]],
  ['new options', sequential, cluster(corefile), [withOptions, restart]],
  ['converged options', sequential, cluster(withOptions, {}, false, unset), []],
  ['removed options', {}, cluster(withOptions, {}, false, unset), [corefile, restart]],
  [
    'an option that is already set',
    { forward: { maxConcurrent: 1000 } },
    cluster(corefile),
    ['record the managed zones'],
  ],
  [
    "a removed option that replaced kubeadm's",
    {},
    cluster(corefile.replace('1000', '5'), {}, false, { max_concurrent: ['1000'] }),
    [corefile, restart],
  ],
  [
    'DNS over TLS',
    { ...upstreams, forward: { tlsServername: 'dns.test' } },
    cluster(corefile),
    [single.replaceAll('9.9.9.9', 'tls://9.9.9.9').replace('1000', '1000\n       tls_servername dns.test'), restart],
  ],
  ['a removed stub domain', upstreams, cluster(`${single}corp:53 {\n}\n`, { ...root, corp: null }), [single, restart]],
  [
    "the operator's equal block",
    { stubDomains: { corp: ['10.0.0.1'] } },
    cluster(`${corefile}corp {\n forward . 10.0.0.1\n}`),
    ['record the managed zones'],
  ],
  [
    'a deleted CoreDNS',
    {},
    `${JSON.stringify({ version: 1, original: root, pending: false })}\n`,
    ['record the managed zones'],
  ],
])('%s', async (_, vars, state, expected) => {
  expect(await run(vars, state)).toEqual(expected);
});

test.each(['\n', '{"version":2}\n7\n. {\n}'])('refuses the state %j', async (state) => {
  await expect(run(upstreams, state)).rejects.toMatchObject({ code: 'Refused' });
});

test('refuses options that cannot take effect', async () => {
  await expect(run(sequential, cluster('. {\n}'))).rejects.toThrow('has no `forward .`');
  await expect(run({ forward: { tlsServername: 'dns.test' } }, cluster(corefile))).rejects.toThrow('needs upstreams');
});

test('only the first node changes the cluster, and plans the change before it exists', async () => {
  expect(await run(upstreams, cluster(corefile), 'mn02')).toEqual([]);
  expect(await run(upstreams, undefined, 'mn01', true)).toEqual(['set the name servers']);
});

test.each([
  ['new resources', { resources: { limits: { memory: '300Mi' } } }, '170Mi', false, ['300Mi']],
  ['the same amount in another unit', { resources: { limits: { memory: '1024Mi' } } }, '1Gi', true, []],
  ['removed resources', {}, '300Mi', true, ['170Mi']],
  ["the operator's own resources", {}, '300Mi', false, []],
])('%s', async (_, vars, memory, hasMarker, expected) => {
  const hosts = fakeHosts({
    hosts: inventory,
    answer(_host, script) {
      if (runsProbe(script, fileExistsProbe(`${marker}-resources`))) return hasMarker ? 'yes\n' : '';
      if ([marker, `${marker}-placement`].some((path) => runsProbe(script, fileExistsProbe(path)))) return '';
      return runsProbe(script, dnsResources(undefined, apiServerOn('mn01')).probe)
        ? JSON.stringify({ requests: { cpu: '100m', memory: '70Mi' }, limits: { memory } })
        : kubeadmStateOutput.controlPlane;
    },
    state: { files: {} },
  });
  const { appliedChanges } = await hosts.run(coredns(vars), 'mn01');
  const changes = appliedChanges.filter(({ name }) => name === 'coredns resources').flatMap((each) => each.changes);
  expect(changes.map(({ to }) => to)).toEqual(expected);
});
