// Files that a handler watches, or that are saved for a rollback, share their round trips like other files.

import { describe, expect, test } from 'vitest';
import type { Session } from '../../../lib/connection/index.ts';
import { connectionLost } from '../../../lib/core/errors.ts';
import {
  type AnyResource,
  command,
  file,
  line,
  loginCheck,
  onChange,
  type Script,
  sh,
  symlink,
  withRollback,
} from '../../../lib/index.ts';
import { listResources } from '../../../lib/resources/ensurable.ts';
import { backupDir, backupRoot } from '../../../lib/resources/handlers/rollback.ts';
import { stampPath } from '../../../lib/resources/handlers/watch.ts';
import { statePath } from '../../../lib/script/state-dir.ts';
import { currentOwner, tempDir } from '../../support/resource-harness.ts';
import { ensure, listTree, local, rejectingService, stateHome, useLocalSession, withSequence } from './local-ensure.ts';

useLocalSession();

/** Root would otherwise use the machine's own state directory. */
const withOwnState = (script: Script = sh``): Script => sh`KONVERGE_USER_STATE=$XDG_STATE_HOME/konverge
${script}`;

const host = {
  host: 'localhost',
  run: (scripts, options = {}) =>
    local.run(scripts.map(withOwnState), { ...options, prelude: withOwnState(options.prelude) }),
  runSequence: (steps, probes) =>
    local.runSequence(
      steps.map((step) => ({ ...step, script: withOwnState(step.script) })),
      probes.map(withOwnState),
    ),
  upload: () => Promise.reject(new Error('no test uploads a file')),
};

interface Form {
  readonly protect: (dir: string, files: readonly AnyResource[]) => readonly AnyResource[];
  /** Returns a path below the state directory that is written before the resource changes. */
  readonly preparedPath?: (resource: AnyResource) => string;
  readonly trips: number;
}

/** A stub of a check, which is tried once. */
const check = (script: Script): AnyResource => ({
  ...command('check', { run: script, unless: script }),
  effect: 'wait',
});

const forms: Readonly<Record<string, Form>> = {
  onChange: {
    protect: (dir, files) => [...files, onChange('list', { of: files, run: sh`ls ${dir} >${dir}/handled` })],
    preparedPath: (resource) => `${stampPath(resource)}.new`,
    trips: 3,
  },
  validate: {
    protect: (_, files) => [...files, rejectingService(files)],
    preparedPath: ({ id }) => backupDir(id),
    trips: 3,
  },
  'withRollback and a check that passes': {
    protect: (dir, files) => listResources([withRollback(files, check(sh`[ -d ${dir} ]`))]),
    trips: 4,
  },
  'withRollback, validate and a check that fails': {
    protect: (_, files) =>
      listResources([withRollback(files, { ...check(sh`false`), watches: rejectingService(files).watches })]),
    preparedPath: ({ id }) => backupDir(id),
    trips: 5,
  },
};

const site = (dir: string, name: string, owner = currentOwner.owner) =>
  file(`${dir}/${name}`, { ...currentOwner, owner, content: `new ${name}\n` });

const mixedFiles = (dir: string, owner?: string) => [
  site(dir, 'old'),
  site(dir, 'same'),
  line(`${dir}/edited`, { line: 'one' }),
  site(dir, 'created', owner),
  line(`${dir}/edited`, { line: 'two' }),
  symlink(`${dir}/link`, 'old'),
];

const reset = (dir: string) =>
  host.run([
    sh`cd ${dir} && rm -rf ./* && umask 022 && echo old >old && echo 'new same' >same && : >edited
rm -rf "\${XDG_STATE_HOME:?}"/konverge/*`,
  ]);

/** Returns the files and konverge's state, without the random stamps and names of attempts. */
function readHost(dir: string): string {
  const stateFiles = listTree(stateHome).replaceAll(/^\S+ [dl] \d+ .*\n/gm, '');
  return `${listTree(dir)}${stateFiles}`
    .replaceAll(/[\da-f-]{8}-[\da-f-]{27}/g, 'STAMP')
    .replaceAll(/\d{8}T\d{6}Z-[\da-f]{8}/g, 'ATTEMPT');
}

/** Also lists the states that the host has after each script, where a kill can leave it. */
async function observe(dir: string, resources: readonly AnyResource[], isBatched: boolean, damage = sh``) {
  await reset(dir);
  await host.run([damage]);
  const states = [readHost(dir)];
  const record = (): void => {
    const state = readHost(dir);
    if (state !== states.at(-1)) states.push(state);
  };

  let batches = 0;
  const stepByStep: Session['runSequence'] = async (steps, probes) => {
    batches += 1;
    const results = [];
    for (const step of steps) {
      const [result] = (await host.runSequence([step], [])).steps;
      if (step.isCheck !== true) record();
      if (result !== undefined) results.push(result);
      if (result?.code !== 0) break;
    }
    return { steps: results, probes: await host.run(probes, { repeatable: true }) };
  };
  const session = withSequence(isBatched ? stepByStep : undefined);
  session.run = async (scripts, options) => {
    const results = await host.run(scripts, options);
    record();
    return results;
  };

  const log = await ensure(session, resources);
  expect(batches > 0).toBe(isBatched);
  return { log, states };
}

describe.each(Object.entries(forms))('with %s', (_form, { protect, preparedPath, trips }) => {
  async function expectSameAsUnbatched(dir: string, files: readonly AnyResource[], damage = sh``) {
    const batched = await observe(dir, protect(dir, files), true, damage);
    expect(batched).toEqual(await observe(dir, protect(dir, files), false, damage));
    return batched;
  }

  test(`20 files take ${trips} round trips`, async () => {
    const dir = await tempDir();
    await reset(dir);
    const files = Array.from({ length: 20 }, (_, i) => site(dir, `${i}`));
    const before = local.trips;
    const log = await ensure(host, protect(dir, files));
    expect(log.slice(0, 20)).toMatchObject(files.map(({ id }) => ({ id, status: 'changed' })));
    expect(local.trips - before).toBe(trips);
  });

  test('the host goes through the same states as with single writes', async () => {
    const dir = await tempDir();
    const { states } = await expectSameAsUnbatched(dir, mixedFiles(dir));
    expect(states.length).toBeGreaterThan(10);
  });

  test('a write that fails has the same result as a single one', async () => {
    const dir = await tempDir();
    const { log } = await expectSameAsUnbatched(dir, mixedFiles(dir, 'no-such-user'));
    expect(log.at(-1)).toMatchObject({ code: 'CommandFailed', place: { resource: `file ${dir}/created` } });
  });

  test.each(preparedPath === undefined ? [] : ['old', 'created'])(
    '%s is not written if its change cannot be prepared',
    async (name) => {
      const dir = await tempDir();
      const blocked = statePath(preparedPath(site(dir, name)));
      const damage = sh`mkdir -p "$(dirname ${blocked})" && ln -s /proc/self/none/file ${blocked}`;
      const { log, states } = await expectSameAsUnbatched(dir, mixedFiles(dir), damage);
      expect(log.at(-1)).toMatchObject({ code: 'CommandFailed', place: { resource: `file ${dir}/${name}` } });
      expect(states.join()).not.toContain(`new ${name}`);
    },
  );
});

test('a batch ends with its group, so a failed check keeps later files from being written', async () => {
  const dir = await tempDir();
  await reset(dir);
  const group = withRollback(site(dir, 'old'), site(dir, 'created'), check(sh`false`));
  const log = await ensure(host, listResources([site(dir, 'before'), group, site(dir, 'after')]));
  expect(log.at(-1)).toMatchObject({ code: 'CommandFailed' });
  expect(listTree(dir).match(/^\S+:.*/gm)).toEqual(['./before:new before', './old:old', './same:new same']);
});

describe('with loginCheck', () => {
  const deadlines = sh`${statePath(backupRoot)}/group-*/deadline`;
  const loginWorks = () => Promise.resolve({ ...host, close: () => Promise.resolve() });

  /** `logIn` is a stub of the new connection. `afterFirstWrite` runs on the host within the batch. */
  async function run(logIn, { owner = currentOwner.owner, afterFirstWrite = sh`:` } = {}) {
    const dir = await tempDir();
    await reset(dir);
    const before = listTree(dir);

    let batches = 0;
    const runSequence: Session['runSequence'] = ([first, ...rest], probes) => {
      batches += 1;
      const script = sh`(${first.script}
) && ${afterFirstWrite}`;
      return host.runSequence([{ ...first, script }, ...rest], probes);
    };
    const group = withRollback(mixedFiles(dir, owner), loginCheck());
    const log = await ensure({ ...host, runSequence }, listResources([group]), { logIn });

    const [saved] = await host.run([sh`ls ${statePath(backupRoot)}`]);
    expect({ batches, saved: saved?.stdout.toString() }).toEqual({ batches: 1, saved: '' });
    const changed = log.filter(({ status }) => status === 'changed').length;
    return { dir, changed, last: log.at(-1), isRestored: listTree(dir) === before };
  }

  test('a login confirms the whole batch while the host waits for it', async () => {
    const found = [];
    const { dir, changed, last } = await run(async () => {
      found.push((await host.run([sh`[ -s ${deadlines} ]`]))[0]?.code);
      return loginWorks();
    });
    expect({ found, changed, last }).toMatchObject({ found: [0], changed: 5, last: { status: 'ok' } });
    expect(listTree(dir)).toContain('./created:new created');
  });

  test('a failed login restores each file', async () => {
    const result = await run(() => Promise.reject(connectionLost('locked out')));
    expect(result).toMatchObject({
      changed: 5,
      isRestored: true,
      last: { message: expect.stringMatching(/^locked out/) },
    });
  });

  test('a write that fails restores those before it', async () => {
    const result = await run(loginWorks, { owner: 'no-such-user' });
    expect(result).toMatchObject({ changed: 2, isRestored: true, last: { code: 'CommandFailed' } });
  });

  test('nothing is written once the deadline is gone', async () => {
    const result = await run(loginWorks, { afterFirstWrite: sh`rm ${deadlines}` });
    expect(result).toMatchObject({
      changed: 1,
      isRestored: true,
      last: { message: expect.stringMatching(/^no new login has confirmed the change in time/) },
    });
  });
});
