import { describe, expect, test } from 'vitest';
import { versionFields } from '../../../../cluster/core/versions.ts';
import { addonVersions } from '../../../../cluster/features/addons/effective-version.ts';
import type { Preset } from '../../../../cluster/features/addons/preset.ts';
import { pluginPresets } from '../../../../cluster/features/network/effective-version.ts';
import { keepInstalled, keepNewer } from '../../../../cluster/features/upgrade/keep-installed.ts';
import type { ClusterVars } from '../../../../entries/cluster.ts';
import * as roles from '../../../../entries/roles.ts';
import { addonRecordsProbe } from '../../../../kube/addons/record.ts';
import { defaultVersion } from '../../../../kube/downloads/effective-version.ts';
import { components } from '../../../../kube/downloads/installed-release.ts';
import { inNewRun } from '../../../../lib/core/run.ts';
import { assumedFacts, runOffline } from '../../../../lib/engine/offline.ts';
import { type Context, firstHost, type HostView, hostSet, type Step, tasks } from '../../../../lib/index.ts';
import { createCluster } from '../../../../lib/inventory/cluster.ts';
import { site } from '../../../../playbooks/site.ts';
import { loadFixture } from '../../../support/inventory.ts';
import { stubContext } from '../../../support/stub-context.ts';

const unknown = 'f'.repeat(64);
const mirror = 'http://192.0.2.11:5080';

async function load(vars: object = {}, versions: object = {}) {
  const all = { buildkit: { enabled: true }, versions: { kubernetes: '1.36.4', ...versions }, ...vars };
  const loaded = await loadFixture({
    files: { 'all.yaml': JSON.stringify(all) },
    hosts: { cp1: { address: '192.0.2.11' } },
    groups: { controlPlane: ['cp1'], workers: [] },
  });
  return { loaded, node: firstHost(hostSet(loaded.hosts)) };
}

interface Answers {
  readonly checksum?: string;
  readonly version?: string;
  readonly bundle?: string;
  readonly records?: string;
}

/** Runs a step offline, with these outputs of its probes. Asking a bundle that the test does not describe fails. */
async function run(step: Step<ClusterVars>, node: HostView<ClusterVars>, answers: Answers) {
  const outputOf = (text: string): string | undefined => {
    if (text.includes('SHA256SUMS') && answers.bundle === undefined) throw new Error('the bundle was asked');
    if (text.includes('SHA256SUMS')) return answers.bundle;
    if (text.includes('echo standalone')) return answers.checksum;
    if (text === addonRecordsProbe.script.text) return answers.records;
    return text.includes('text=$(') ? answers.version : undefined;
  };
  const withAnswers = (context: Context): Context => ({
    ...context,
    async read(probe) {
      const output = outputOf(probe.script.text);
      return output === undefined ? context.read(probe) : probe.parse(Buffer.from(output));
    },
  });
  const prepared = { vars: {}, run: (context: Context) => step.prepare(node, [node]).run(withAnswers(context)) };
  const result = await inNewRun(() => runOffline(assumedFacts('debian', node), prepared, step.dir, node, [node]));
  return { notes: result.notes, files: result.resources.flatMap(({ needs }) => needs?.files ?? []) };
}

/** A stub of a role, whose last note is a version from its vars. */
const stub = (role: string, select: (vars: ClusterVars) => string | undefined) =>
  tasks<ClusterVars>(role, async ({ note }, vars) => note(select(vars) ?? ''));

const withPatch = (version: string, patch: number): string => version.replace(/\d+$/, `${patch}`);

test('every version with a default belongs to a component', () => {
  const keys = new Set(['kubernetes', 'pause', ...Object.values(components).map(({ key }) => key)]);
  expect(keys).toEqual(new Set(Object.keys(versionFields.shape)));
});

describe.each(Object.entries(components))('%s', (role, { key, releases }) => {
  const upgradeStep = keepNewer(stub(role, (vars) => defaultVersion(key, vars)));

  test('site and the role on its own keep a newer release with an unknown checksum', async () => {
    const { loaded, node: given } = await load();
    const node = role === 'etcd' ? { ...given, groups: ['etcd'] } : given;
    const version = withPatch(defaultVersion(key, node.vars), 99);
    const inSite = site.build(createCluster(loaded, ['etcd'])).flatMap((play) => play.steps);
    const { runc, containerd, crictl, nerdctl, buildkit, cniPlugins, calico } = roles;
    const alone = [runc(), containerd(), crictl(), nerdctl(), buildkit(), cniPlugins(), calico({})];
    const steps = [...inSite, ...alone].filter((step) => step.role === role);
    expect(steps).not.toEqual([]);
    for (const step of steps) {
      const { files } = await run(step, node, { checksum: unknown, version: `v${version}\n${releases.at(-1)}` });
      expect(files).toEqual([{ sha256: unknown, urls: [expect.stringContaining(version)] }]);
    }
  });

  test('upgrade replaces only an older release, unless the version is set', async () => {
    const { node } = await load();
    const fallback = defaultVersion(key, node.vars);
    const { node: pinned } = await load({}, { [key]: fallback });
    const choose = async (host: typeof node, version: string) =>
      (await run(upgradeStep, host, { checksum: unknown, version })).notes.at(-1);
    expect(await choose(node, '9.0.0')).toBe('9.0.0');
    expect(await choose(node, '0.0.1')).toBe(fallback);
    expect(await choose(pinned, '9.0.0')).toBe(fallback);
  });

  test("upgrade takes the bundle's release, unless the host has a newer one", async () => {
    const sum = 'a'.repeat(64);
    const checksums = { [`${releases[0]}-0.0.2`]: key === 'calico' ? sum : { amd64: sum } };
    const { node } = await load({ mirror, checksums });
    const choose = async (version: string) =>
      (await run(upgradeStep, node, { checksum: unknown, version, bundle: `${sum}  github/v0.0.2/file` })).notes.at(-1);
    expect(await choose('0.0.1')).toBe('0.0.2');
    expect(await choose('0.0.3')).toBe('0.0.3');
  });
});

test('site does not ask the bundle about an installed or disabled component', async () => {
  const { node } = await load({ mirror });
  const step = keepInstalled(stub('runc', ({ versions }) => versions.runc));
  expect((await run(step, node, { checksum: unknown, version: '0.0.1' })).notes.at(-1)).toBe('0.0.1');
  expect((await run(keepInstalled<ClusterVars>(roles.nerdctl({ enabled: false })), node, {})).files).toEqual([]);
});

test.each(['node-drained', 'upgrade-preflight'])('%s gets the kept versions', async (role) => {
  const step = keepNewer(stub(role, ({ versions }) => `${versions.containerd} ${versions.runc}`));
  const { notes } = await run(step, (await load()).node, { checksum: unknown, version: '9.0.0' });
  expect(notes).toEqual(['9.0.0 9.0.0']);
});

test.each(pluginPresets)('upgrade pulls the images of a newer $plugin', async ({ plugin, section }) => {
  const { node } = await load({ network: { plugin } });
  const record = { objects: [], preset: { version: '9.0.0', checksums: [unknown] } };
  const step = keepNewer(stub('network-images', ({ network }) => network[section]?.version));
  expect((await run(step, node, { records: `network-${plugin} ${JSON.stringify(record)}` })).notes).toEqual(['9.0.0']);
});

test.each([
  ['has a checksum', 'b'.repeat(64)],
  ['is not in the lock file', undefined],
])("a preset whose new default %s takes the bundle's version", async (_, sha256) => {
  const { node } = await load({ mirror });
  const preset: Preset<ClusterVars> = {
    name: 'app',
    versions: { '1.29': '2.0.0' },
    formerVersions: ['1.0.0'],
    source: ({ version }) => ({
      manifests: [{ url: `https://app.example/${version}.yaml`, sha256: version === '1.0.0' ? unknown : sha256 }],
    }),
  };
  const context = stubContext({ host: node, read: async (probe) => probe.parse(Buffer.from(`${unknown}  pinned/x`)) });
  const { choose } = addonVersions('app', { preset, settings: {} }, node.vars, false);
  expect((await inNewRun(() => choose(context, undefined))).preset?.version).toBe('1.0.0');
  const installed = { version: '1.5.0', checksums: ['c'.repeat(64)] };
  expect((await inNewRun(() => choose(context, installed))).preset).toEqual(installed);
});

test("the workers of an upgrade share one read of the control plane's Calico manifest", async () => {
  const { node } = await load();
  const outputs = [unknown, '9.0.0'];
  const controlPlane = stubContext({
    host: node,
    read: async (probe) => probe.parse(Buffer.from(outputs.shift() ?? '')),
  });
  const step = keepNewer(stub('calico-images', ({ versions }) => versions.calico));
  const notes: string[] = [];
  await inNewRun(async () => {
    for (const name of ['w1', 'w2']) {
      const host = { ...node, name, groups: ['workers'] };
      const context = stubContext({
        host,
        inventory: [node, host],
        read: async (probe) => probe.parse(Buffer.alloc(0)),
        on: async () => controlPlane,
        note: (text) => void notes.push(text),
      });
      await step.prepare(host, [node, host]).run(context);
    }
  });
  expect(notes).toEqual(['9.0.0', '9.0.0']);
});
