import { expect, test } from 'vitest';
import { type UnitOptions, unit } from '../../../../lib/resources/services/unit.ts';
import { type Script, sh } from '../../../../lib/script/sh.ts';
import { converge, runOn, shells } from '../../../support/resource-harness.ts';
import { tenAtLeast } from '../idempotence/convergence.ts';
import { withSystemd } from '../systemd.ts';

// systemd itself, which has the last word on what is masked and what is loaded.

const content = '[Service]\nExecStart=/bin/sleep 1000\n';
const limits = { content: '[Service]\nLimitNOFILE=7\n', dropIn: 'x' };
const [brought, own, now] = ['/usr/lib/systemd/system', '/etc/systemd/system', '/run/systemd/system'];

/** What a unit `$u` that a package has brought is made into. */
type State = readonly [name: string, first: Script];
const masks: readonly State[] = [
  ['of a package', sh`:`],
  ['masked', sh`systemctl mask $u`],
  ['masked until the next boot', sh`systemctl mask --runtime $u`],
  ['masked in both ways', sh`systemctl mask --runtime $u; systemctl mask $u`],
  ['masked by an empty file', sh`: >${own}/$u; systemctl daemon-reload`],
  ['masked, and systemd does not know', sh`systemctl start $u; ln -s /dev/null ${own}/$u`],
  ['masked until then, and systemd does not know', sh`systemctl start $u; mkdir -p ${now}; ln -s /dev/null ${now}/$u`],
  ['masked no longer, and systemd does not know', sh`systemctl start $u; systemctl mask $u; rm ${own}/$u`],
];
const files: readonly State[] = [
  ['not there', sh`rm ${brought}/$u; systemctl daemon-reload`],
  ['gone while it runs', sh`systemctl start $u; rm ${brought}/$u`],
  ['edited while it runs', sh`systemctl start $u; echo '[Unit]' >${own}/$u`],
  ['a link to a file', sh`echo '[Unit]' >/etc/other; ln -s /etc/other ${own}/$u`],
  ['with lines that end in CRLF', sh`printf '[Service]\r\n' >${own}/$u`],
  ['private, and of somebody else', sh`echo '[Unit]' >${own}/$u; chown 1:2 ${own}/$u; chmod 600 ${own}/$u`],
];

/** What systemd says of each unit after the first run, and what the second one changes. */
async function outcomesOf(states: readonly State[], options: UnitOptions): Promise<readonly unknown[]> {
  const it = await withSystemd(Object.fromEntries(states.map((_, i) => [`${brought}/u${i}.service`, content])));
  const outcomes = states.map(async ([name, first], i) => {
    const u = `u${i}.service`;
    const shell = shells[i % shells.length] ?? 'dash';
    await runOn('dash', sh`u=${u}; ${first}`, it.environment);
    await converge(shell, unit(u, options), it.environment);
    const again = await converge(shell, unit(u, options), it.environment);
    const asked = sh`for each in LoadState NeedDaemonReload LimitNOFILE; do systemctl show --value -p "$each" ${u}; done`;
    const said = (await runOn('dash', asked, it.environment)).stdout.toString().trim().split('\n');
    return [name, ...said, again];
  });
  return Promise.all(outcomes);
}

test('a unit is loaded, whatever was there, and the second run finds nothing to do', async () => {
  const states = tenAtLeast([...masks.slice(0, 4), ...files]);
  const wished = states.map(([name]) => [name, 'loaded', 'no', expect.any(String), []]);
  expect(await outcomesOf(states, { content })).toEqual(wished);
});

test('a new unit is loaded, and no other with it', async () => {
  const it = await withSystemd({ [`${brought}/other.service`]: content });
  const said = async (script: Script) => (await runOn('dash', script, it.environment)).stdout.toString().trim();
  await said(sh`systemctl start other; echo '# edited' >>${brought}/other.service`);
  await converge('dash', unit('new.service', { content }), it.environment);
  expect(await said(sh`systemctl start new && systemctl is-active new`)).toBe('active');
  expect(await said(sh`systemctl show --value -p NeedDaemonReload other`)).toBe('yes');
});

test('a drop-in is loaded, whoever has masked the unit', async () => {
  expect(await outcomesOf(masks, limits)).toEqual(masks.map(([name]) => [name, 'loaded', 'no', '7', []]));
});

test('what its own package has masked is refused, each time', async () => {
  const it = await withSystemd();
  await runOn('dash', sh`ln -s /dev/null ${brought}/x.service`, it.environment);
  const refusal = { code: 'Refused', message: 'x.service is masked by the package that brings it' };
  await expect(converge('dash', unit('x.service', limits), it.environment)).rejects.toMatchObject(refusal);
  // By now its drop-in is there, and the unit is as masked as before.
  await expect(converge('dash', unit('x.service', limits), it.environment)).rejects.toMatchObject(refusal);
});
