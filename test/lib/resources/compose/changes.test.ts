// The probe's output is a stub here. test/faults/compose.servers.test.ts runs the real programs.

import { describe, expect, test } from 'vitest';
import { compose, composeAbsent } from '../../../../lib/index.ts';
import { healthCheck } from '../../../../lib/resources/compose/health.ts';
import type { CommandResult, Writer } from '../../../../lib/resources/contract.ts';
import { execution } from '../../../../lib/resources/exec-options.ts';
import { formatSections } from '../../../../lib/script/sections.ts';
import { noPriorChanges, runOn } from '../../../support/resource-harness.ts';
import { shortTimeout, stubCommands } from '../../../support/stub-commands.ts';

const shop = compose('shop', { dir: '/srv/shop', oneShot: ['migrate'] });

/** A container's name is also its id, and starts with its service. */
const row = (name: string, { status = 'running', requires = '', image = 'a' } = {}) =>
  `${name.replace(/^.*_|-\d$/g, '')}|False|/${name}|${name}|${status}|0|100|${requires}|sha256:a|image|${image}\n`;

interface Project {
  program: string;
  services: object;
  rows: string[];
  dryRun?: string[];
  receipt?: string;
}

const stateOf = ({ program, services, rows, dryRun = [], receipt = '' }: Project, files = receipt) => {
  const project = [rows.join(''), program, JSON.stringify({ services }), dryRun.join('\n')].join('\x1d');
  return shop.probe.parse(Buffer.from(formatSections({ project, receipt, files })));
};

const changesOf = (project: Project, files?: string) =>
  shop.diff(stateOf(project, files), noPriorChanges).map(({ path }) => path);

/** Applies the resource to a host whose containers stay as they are. Returns the receipt and the last script. */
async function apply(project: Project, prepared = '') {
  let last = { receipt: '', script: '' };
  const run: Writer['run'] = async ({ text }, { stdin = '' } = {}): Promise<CommandResult> => {
    const [summary, ...files] = (typeof stdin === 'string' ? stdin : '').trim().split('\n');
    const hashes = files.map((file) => `file ${file}\n${'0'.repeat(64)}  -\n`);
    last = { receipt: [`${summary}\n`, ...hashes, ...project.rows].join(''), script: text };
    return { code: 0, stdout: Buffer.from(stdin ? project.rows.join('') : prepared), stderr: Buffer.alloc(0), ms: 0 };
  };
  await shop.apply({ host: 'web1', run, upload: async () => {} }, stateOf(project), noPriorChanges);
  return last;
}

describe('Docker Compose', () => {
  const project = {
    program: 'docker Docker Compose version v2.40.1',
    services: { db: {}, web: {}, migrate: {}, off: { scale: 0 } },
    rows: [row('db-1'), row('web-1'), row('migrate-1', { status: 'exited' })],
  };
  const planned = (...events: string[]) => ['planned', ...events.map((text) => ` DRY-RUN MODE -  Container ${text}`)];
  const running = ['db-1  Running', 'web-1 Running '];

  test.each([
    [running, []],
    [[...running, 'web-run-1  Removing'], []],
    [[...running, 'web-2  Creating'], ['create web-2']],
    [
      ['web-1  Stopping', 'db-1  Recreate', 'migrate-1  Stopping', 'migrate-1  Removing'],
      ['recreate db-1', 'remove migrate-1', 'restart web-1'],
    ],
    [['db-1: Running'], ['apply the configuration']],
  ])('the dry run %j gives %j', (events, changes) => {
    expect(changesOf({ ...project, dryRun: planned(...events) })).toEqual(changes);
  });

  test('a stopped container and a temporary name are changes, although the dry run omits them', () => {
    const rows = [row('0123456789ab_db-1'), row('web-1', { status: 'exited' })];
    const dryRun = planned('0123456789ab_db-1  Running');
    expect(changesOf({ ...project, rows, dryRun })).toEqual(['start web-1', 'finish replacing db-1']);
  });

  test('without a dry run, the receipt shows a change, also of a service with a profile', async () => {
    const services = { web: {}, dbg: { profiles: ['debug'] }, other: { profiles: ['other'] } };
    const first = { program: 'docker docker-compose version 1.29.2', services, rows: [row('web-1'), row('dbg-1')] };
    expect(changesOf({ ...first, rows: [] })).toEqual(['start the project']);
    const applied = { ...first, receipt: (await apply(first)).receipt };
    expect(changesOf(applied)).toEqual([]);
    const rows = [row('web-1'), row('dbg-1', { status: 'exited' })];
    expect(changesOf({ ...applied, rows })).toEqual(['apply the configuration']);
  });

  test('a service that is not running afterwards fails the run', async () => {
    await expect(apply({ ...project, rows: project.rows.slice(1) })).rejects.toThrow('db of the project shop did not');
  });
});

test.each(['running', 'stopped', 'exited'])(
  'a one-shot container that Podman reports as %s is not started again',
  async (status) => {
    const project = {
      program: 'podman 1.6.0',
      services: { migrate: {} },
      dryRun: ['shop_migrate'],
      rows: [row('shop_migrate', { status })],
    };
    expect(changesOf({ ...project, receipt: (await apply(project)).receipt })).toEqual([]);
  },
);

describe('podman-compose', () => {
  const services = {
    db: { image: 'db', env_file: [{ path: 'db.env' }] },
    web: { build: { context: '.' } },
    mail: { environment: { TOKEN: null } },
    dbg: { profiles: ['debug'] },
  };
  const rows = [row('db-1'), row('web-1', { requires: 'db-1,' }), row('mail-1'), row('dbg-1')];
  const first = { program: 'podman 1.6.0', services, rows, dryRun: ['db-1', 'web-1', 'mail-1', 'dbg-1'] };
  const applied = async (project = first) => ({ ...project, receipt: (await apply(project)).receipt });

  test.each([
    ['1.6.0', ['recreate db-1', 'recreate web-1']],
    ['1.5.0', ['recreate db-1', 'recreate dbg-1', 'recreate mail-1', 'recreate web-1']],
  ])('%s recreates for a changed service what its own up does', async (version, changes) => {
    const project = await applied({ ...first, program: `podman ${version}` });
    expect(changesOf(project)).toEqual([]);
    expect(changesOf({ ...project, services: { ...services, db: { image: 'new' } } })).toEqual(changes);
  });

  test('removes nothing if the output names no containers or no services', async () => {
    const project = await applied();
    for (const part of [{ dryRun: [] }, { services: {} }])
      expect(changesOf({ ...project, ...part })).toEqual(['apply the configuration, which Compose cannot read yet']);
  });

  test('watches env_file, and .env for a variable without a value', async () => {
    const project = await applied();
    const without = (name: string) => project.receipt.replace(new RegExp(`${name}\n0+`), `${name}\n`);
    expect(changesOf(project, without('db.env'))).toEqual(['recreate db-1', 'recreate web-1']);
    expect(changesOf(project, without('/.env'))).toEqual(['recreate mail-1']);
  });

  test('removes a dropped service, and leaves that of an inactive profile with a note', async () => {
    const project = {
      ...(await applied()),
      services: { db: services.db, web: services.web },
      dryRun: ['db-1', 'web-2'],
    };
    expect(changesOf(project)).toEqual(['remove mail-1', 'remove web-1', 'create web-2']);
    expect(shop.probe.notes?.(stateOf(project))).toEqual([expect.stringContaining('dbg-1 keeps running')]);
  });

  test.each([
    ['changed 100 /srv/shop/db.env\nchanged 101 /srv/shop/other.env\n', 'remove_containers ;'],
    ['changed 101 /srv/shop/db.env\n', 'remove_containers db-1 web-1;'],
    ['outdated mail-1\n', 'remove_containers mail-1;'],
  ])('adopts containers if the receipt of 0.13 does not cover their files, given %j', async (prepared, removal) => {
    const project = { ...first, receipt: `${'0'.repeat(64)}\n\ndb||db-1|db-1|running|0|a|image|a\n` };
    expect(changesOf(project)).toContain('adopt db-1 (recreated if it is outdated)');
    expect((await apply(project, prepared)).script).toContain(removal);
  });
});

test.each([shop, composeAbsent('shop')])('the probe of $kind fails if Docker hangs', async ({ probe }) => {
  const path = [await stubCommands({ docker: 'exec sleep 600', systemctl: 'echo active', ...shortTimeout })];
  const { code, stderr } = await runOn('dash', probe.script, { path });
  expect([code, stderr.toString()]).toEqual([
    1,
    'the Docker daemon does not answer; for a slow host, raise timeoutMultiplier\n',
  ]);
});

test.each([shop, composeAbsent('shop')])('the probe of $kind waits while Docker starts', async ({ probe }) => {
  // Only the request under the time limit gets no answer.
  const stubs = { docker: ':', systemctl: 'echo activating; exit 3', timeout: 'exit 124' };
  const { code, stderr } = await runOn('dash', probe.script, { path: [await stubCommands(stubs)] });
  expect([code, stderr.toString()]).toEqual([0, '']);
});

test.each([
  [['starting'], []],
  [['unhealthy', 'healthy'], []],
  [['unhealthy', 'unhealthy'], ['container-not-working']],
])('a started container whose health at the end of the run is %j has the faults %j', (looks, ids) => {
  const web = { id: 'a', name: 'web-1', service: 'web', status: 'running' };
  const check = healthCheck({ name: 'shop', engine: 'docker', exec: execution('shop', {}) }, [], [web], []);
  const rows = looks.map((Status) => `a 0 ${JSON.stringify({ Status: 'running', ExitCode: 0, Health: { Status } })}\n`);
  expect(check?.judge(Buffer.from(rows.join(''))).map(({ id }) => id)).toEqual(ids);
});
