import { expect, test } from 'vitest';
import { type UnitOptions, unit } from '../../../../lib/resources/services/unit.ts';
import { type Script, sh } from '../../../../lib/script/sh.ts';
import { converge, runOn, shells } from '../../../support/resource-harness.ts';
import { tenAtLeast } from '../idempotence/convergence.ts';
import { withSystemd } from '../systemd.ts';

// Runs real systemd, which decides what counts as masked or loaded.

const content = '[Service]\nExecStart=/bin/sleep 1000\n';
const limits = { content: '[Service]\nLimitNOFILE=7\n', dropIn: 'x' };
const [vendorDir, etcDir, runtimeDir] = ['/usr/lib/systemd/system', '/etc/systemd/system', '/run/systemd/system'];

/** A state to put the packaged unit `$u` into. */
type State = readonly [name: string, setUp: Script];
const masks: readonly State[] = [
  ['as packaged', sh`:`],
  ['masked', sh`systemctl mask $u`],
  ['masked until the next boot', sh`systemctl mask --runtime $u`],
  ['masked at runtime and permanently', sh`systemctl mask --runtime $u; systemctl mask $u`],
  ['masked by an empty file', sh`: >${etcDir}/$u; systemctl daemon-reload`],
  ['masked without a daemon-reload', sh`systemctl start $u; ln -s /dev/null ${etcDir}/$u`],
  [
    'masked at runtime without a daemon-reload',
    sh`systemctl start $u; mkdir -p ${runtimeDir}; ln -s /dev/null ${runtimeDir}/$u`,
  ],
  ['unmasked without a daemon-reload', sh`systemctl start $u; systemctl mask $u; rm ${etcDir}/$u`],
];
const files: readonly State[] = [
  ['missing', sh`rm ${vendorDir}/$u; systemctl daemon-reload`],
  ['deleted while running', sh`systemctl start $u; rm ${vendorDir}/$u`],
  ['edited while running', sh`systemctl start $u; echo '[Unit]' >${etcDir}/$u`],
  ['a link to a file', sh`echo '[Unit]' >/etc/other; ln -s /etc/other ${etcDir}/$u`],
  ['with CRLF line endings', sh`printf '[Service]\r\n' >${etcDir}/$u`],
  ['private, with another owner', sh`echo '[Unit]' >${etcDir}/$u; chown 1:2 ${etcDir}/$u; chmod 600 ${etcDir}/$u`],
];

/** Returns each unit's systemd properties after the first run, and the changes of the second run. */
async function applyInAllStates(states: readonly State[], options: UnitOptions): Promise<readonly unknown[]> {
  const box = await withSystemd(Object.fromEntries(states.map((_, i) => [`${vendorDir}/u${i}.service`, content])));
  const outcomes = [];
  // One at a time, as in a run: on Debian 13, every unit needs a daemon-reload while another is being masked.
  for (const [i, [name, setUp]] of states.entries()) {
    const u = `u${i}.service`;
    const shell = shells[i % shells.length] ?? 'dash';
    await runOn('dash', sh`u=${u}; ${setUp}`, box.environment);
    await converge(shell, unit(u, options), box.environment);
    const secondRun = await converge(shell, unit(u, options), box.environment);
    const showProperties = sh`for property in LoadState NeedDaemonReload LimitNOFILE; do systemctl show --value -p "$property" ${u}; done`;
    const output = (await runOn('dash', showProperties, box.environment)).stdout.toString().trim().split('\n');
    outcomes.push([name, ...output, secondRun]);
  }
  return outcomes;
}

test('unit converges from every state and is idempotent', async () => {
  const states = tenAtLeast([...masks.slice(0, 4), ...files]);
  const expected = states.map(([name]) => [name, 'loaded', 'no', expect.any(String), []]);
  expect(await applyInAllStates(states, { content })).toEqual(expected);
});

test('unit loads a new unit without reloading the others', async () => {
  const box = await withSystemd({ [`${vendorDir}/other.service`]: content });
  const run = async (script: Script) => (await runOn('dash', script, box.environment)).stdout.toString().trim();
  await run(sh`systemctl start other; echo '# edited' >>${vendorDir}/other.service`);
  await converge('dash', unit('new.service', { content }), box.environment);
  expect(await run(sh`systemctl start new && systemctl is-active new`)).toBe('active');
  expect(await run(sh`systemctl show --value -p NeedDaemonReload other`)).toBe('yes');
});

test('unit loads a drop-in however the unit was masked', async () => {
  expect(await applyInAllStates(masks, limits)).toEqual(masks.map(([name]) => [name, 'loaded', 'no', '7', []]));
});

test('unit refuses a unit that its package masks, on every run', async () => {
  const box = await withSystemd();
  await runOn('dash', sh`ln -s /dev/null ${vendorDir}/x.service`, box.environment);
  const refusal = { code: 'Refused', message: 'x.service is masked by its package' };
  await expect(converge('dash', unit('x.service', limits), box.environment)).rejects.toMatchObject(refusal);
  // The drop-in now exists, but the unit is still masked.
  await expect(converge('dash', unit('x.service', limits), box.environment)).rejects.toMatchObject(refusal);
});
