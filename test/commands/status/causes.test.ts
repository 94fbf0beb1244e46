import { expect, test } from 'vitest';
import { formatStatus } from '../../../commands/status/text.ts';
import type { Program, ProgramFault } from '../../../kube/diagnosis/observe-host.ts';
import { encryptionFile } from '../../../kube/encryption/config.ts';
import { encryptionStateProbe } from '../../../kube/encryption/state.ts';
import { unreachable } from '../../../lib/core/errors.ts';
import { controlPlanes, inDays, type SnapshotOverrides, statusWith } from './snapshot.ts';

const fault = (program: Program, state: ProgramFault['state'], reason?: string): ProgramFault => ({
  program,
  state,
  reason,
  isPod: /^(?:etcd|kube-)/.test(program),
  willFailAgain: state === 'crashed',
});
const withoutApi = (...faults: readonly ProgramFault[]) => ({
  api: { ready: false, version: undefined },
  faults: [...faults, fault('kube-apiserver', 'unhealthy', '[-]etcd failed')],
});
const damaged = withoutApi(fault('etcd', 'crashed', 'failed to open database: invalid database'));
const panicking = (reason: string) => withoutApi({ ...fault('etcd', 'crashed', reason), hasPanicked: true });
const leaderless = withoutApi(fault('etcd', 'unhealthy', 'RAFT NO LEADER'));
const blank = { ...withoutApi(fault('etcd', 'absent')), hasJoined: false, clockMs: undefined, synchronized: false };
const gone = unreachable('no route to host');
const apiDown = { cluster: undefined, etcd: undefined };
const disk = (user: string, spacePercent: number, inodePercent = 1) => ({
  user,
  mount: '/var',
  spacePercent,
  inodePercent,
});
const notReady = { nodes: { wn01: { ready: false } } };
const replace = 'npx konverge restore --member mn02 --yes mn02';
const members = controlPlanes.map(
  (name) =>
    ({ name, standing: name === 'mn02' ? 'odd' : 'good', clusterId: 'a', revision: 1, hasLeader: true }) as const,
);
const stalled = withoutApi(fault('etcd', 'unhealthy', 'RANGE ERROR'));
const withUnverified = (fields: object) => ({
  verdict: 'unknown' as const,
  members: members.map((member) =>
    member.name === 'mn02' ? { ...member, standing: 'unverified' as const, ...fields } : member,
  ),
});

test.each<[SnapshotOverrides, RegExp, string | RegExp]>([
  [{ comparison: { verdict: 'diverged', members }, nodes: { mn02: { ready: false } } }, /mn02 has diverged/, replace],
  [{ comparison: withUnverified({ revision: 0 }), hosts: { mn02: stalled } }, /does not follow its leader/, replace],
  [{ comparison: withUnverified({}), hosts: { mn02: stalled } }, /^mn02: etcd is not healthy: RANGE/, /^correct/],
  [
    { comparison: withUnverified({ revision: 0, hasLeader: false }), hosts: { mn02: leaderless } },
    /^mn02: etcd is not healthy: RAFT/,
    /^correct/,
  ],
  [{ comparison: { verdict: 'split', members } }, /cannot tell which is right/, /choose the data/],
  [{ hosts: { mn02: damaged }, members: { 2: { healthy: false } } }, /^mn02: .*invalid database$/, replace],
  [
    { ...apiDown, hosts: { mn01: gone, mn02: damaged, mn03: leaderless, wn01: { endpointMs: undefined } } },
    /lost its quorum: mn01 is unreachable; mn02 is without usable data; mn03 is without a leader/,
    /konverge backup/,
  ],
  [{ ...apiDown, hosts: { mn01: blank, mn02: damaged, mn03: blank } }, /mn03 are without usable data/, /newest backup/],
  [{ ...apiDown, etcdHosts: ['mn02', 'other'], hosts: { mn02: damaged } }, /^mn02: etcd's data/, /need a quorum/],
  [
    { ...apiDown, etcdHosts: ['mn01'], hosts: { mn01: withoutApi(fault('etcd', 'crashed', 'bad flag')) } },
    /^mn01: etcd has exited: bad flag/,
    /^correct that error/,
  ],
  [
    { hosts: { wn01: { faults: [fault('containerd', 'crashed', 'panic: Page expected to be: 125')] } } },
    /database is damaged/,
    /aside/,
  ],
  [
    { ...apiDown, etcdHosts: ['mn01'], hosts: { mn01: { ...damaged, hasDatabase: true } } },
    /mn01 is damaged/,
    /konverge backup.*only if it finds none/,
  ],
  [{ hosts: { mn02: panicking('fatal error: fault') } }, /data is damaged.*fault$/, replace],
  [{ hosts: { mn02: panicking('panic: cannot use none as id') } }, /data is damaged.*none as id$/, replace],
  [{ hosts: { mn02: panicking('failed to open database: permission denied') } }, /has exited/, /^correct/],
  [{ alarms: ['NOSPACE on 1'], members: { 1: { healthy: false } } }, /alarm NOSPACE/, 'npx konverge defrag'],
  [{ hosts: { mn02: { ...damaged, disks: [disk('etcd', 10, 100)] } } }, /100% of its inodes/, /--inodes/],
  [
    { hosts: { wn01: { disks: [disk('kubelet', 86), disk('containerd', 86)] } } },
    /\(kubelet, containerd\) is 86%/,
    /du /,
  ],
  [
    { cluster: { pressure: [{ node: 'wn01', condition: 'MemoryPressure' }] } },
    /wn01 has MemoryPressure/,
    /free memory/,
  ],
  [
    {
      ...notReady,
      hosts: { wn01: { kubeletCertificate: 'unreadable', faults: [fault('kubelet', 'crashed', 'no PEM')] } },
    },
    /^wn01: the kubelet's certificate .*: no PEM$/,
    'npx konverge renew',
  ],
  [
    { hosts: { mn02: { ...leaderless, certificates: [{ path: 'pki/etcd/peer.crt', until: inDays(-2) }] } } },
    /peer\.crt has expired/,
    'npx konverge renew',
  ],
  [
    { ...notReady, hosts: { wn01: { faults: [fault('containerd', 'stopped'), fault('kubelet', 'crashed')] } } },
    /^wn01: containerd is inactive/,
    'npx konverge site --limit wn01',
  ],
  [
    { hosts: { mn02: { ...withoutApi(fault('etcd', 'absent')), unfinished: ['replace-member'] } } },
    /replace-member was started/,
    /restore --member mn02/,
  ],
  [{ hosts: { mn02: blank }, nodes: { mn02: { ready: false } } }, /^mn02: .*reinstalled/, 'npx konverge site'],
  [{ hosts: { mn01: { isEtcdUnprotected: true } } }, /mn01 would start a new/, 'npx konverge renew --force'],
])('one finding explains all others: $1', async (overrides, message, repair) => {
  const [first, ...rest] = (await statusWith(overrides)).findings;
  expect(first?.message).toMatch(message);
  expect(first?.mend).toMatch(repair);
  expect(first?.command).toBe(typeof repair === 'string' ? repair : undefined);
  expect(rest.filter(({ causedBy }) => causedBy === undefined || causedBy !== first?.id)).toEqual([]);
});

test('the text folds symptoms, and keeps the faults of other hosts apart', async () => {
  const balancer = new Map([['mn02', 'DOWN']]);
  const status = await statusWith({ ...notReady, hosts: { mn01: { balancer }, mn02: damaged } });
  expect(
    formatStatus(status, (_, text) => text)
      .split('\n')
      .slice(0, 7),
  ).toEqual([
    'kubernetes: 2 errors',
    '',
    "✖ mn02: etcd's data is damaged or missing: failed to open database: invalid database",
    expect.stringContaining(replace),
    '      ↳ mn02: the API server is not ready',
    '      ↳ mn01: haproxy reports the API server of mn02 as DOWN',
    '✖ Node wn01 is not Ready',
  ]);
});

test('a clock that another service than chrony synchronizes is no finding', async () => {
  expect((await statusWith({ hosts: { wn01: { clockMs: undefined } } })).findings).toEqual([]);
});

test.each([
  [true, withoutApi(fault('etcd', 'unhealthy', 'Failed to connect'))],
  [false, withoutApi()],
])("the members' answers decide on the quorum, whatever their health checks say: %s", async (hasLeader, host) => {
  const { findings } = await statusWith({
    ...apiDown,
    hosts: { mn01: host, mn02: host, mn03: host },
    comparison: { verdict: 'agreed', members: members.map((member) => ({ ...member, standing: 'good', hasLeader })) },
  });
  expect(findings.some(({ id }) => id === 'etcd-quorum')).toBe(!hasLeader);
});

test("a missing drop-in of the kubelet is a note, and after the kubelet's restart the cause", async () => {
  const missingUnit = { message: 'the drop-in is missing', fix: 'reinstall', isRunning: true };
  const expected = { host: 'wn01', message: expect.stringContaining('the drop-in is missing'), mend: 'reinstall' };
  expect((await statusWith({ hosts: { wn01: { missingUnit } } })).findings).toMatchObject([
    { ...expected, severity: 'note' },
  ]);

  const { findings } = await statusWith({
    ...notReady,
    hosts: { wn01: { missingUnit: { ...missingUnit, isRunning: false } } },
  });
  expect(findings.filter(({ causedBy }) => causedBy === undefined)).toMatchObject([{ ...expected, severity: 'error' }]);
});

const listAdvised = async (overrides: SnapshotOverrides) =>
  (await statusWith(overrides)).findings.filter(({ severity, causedBy }) => severity === 'error' && !causedBy);

test("a member's silent client port is the cause of its API server's failed check", async () => {
  const good = members.filter(({ standing }) => standing === 'good');
  const state = { hosts: { mn02: withoutApi() }, members: { 2: { healthy: false } } };
  expect(await listAdvised({ ...state, comparison: { verdict: 'agreed', members: good } })).toMatchObject([
    {
      id: 'etcd/mn02',
      message: expect.stringContaining('port 2379 gives no answer'),
      mend: expect.stringContaining('firewall'),
    },
  ]);

  const answering = members.map((member) => ({ ...member, standing: 'good' as const }));
  expect(await listAdvised({ ...state, comparison: { verdict: 'agreed', members: answering } })).toMatchObject([
    { id: 'kube-apiserver/mn02' },
  ]);
});

test('another encryption key is the cause of an API server that cannot list the Secrets', async () => {
  const nodes = controlPlanes.map((name) => {
    const hash = (name === 'mn02' ? 'b' : 'a').repeat(64);
    const output = `joined\n- --encryption-provider-config=${encryptionFile}\nsha256 ${hash}\nprivate\nprovider key-1\n`;
    return { ...encryptionStateProbe().parse(Buffer.from(output)), name, load: undefined };
  });
  const faults = [fault('kube-apiserver', 'unhealthy', '[-]informer-sync failed')];
  const hosts = { mn02: { api: { ready: false, version: undefined }, faults } };
  expect(await listAdvised({ hosts, encryption: { value: { nodes, stored: undefined } } })).toMatchObject([
    { id: 'encryption', message: expect.stringContaining('differs between the control-plane nodes') },
  ]);
});
