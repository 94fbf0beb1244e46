import { dirname } from 'node:path';
import { expect, test, vi } from 'vitest';
import type { AnyResource } from '../../../../lib/resources/contract.ts';
import { dnfHold } from '../../../../lib/resources/packages/dnf.ts';
import { parseDnfExcludes } from '../../../../lib/resources/packages/dnf-excludes.ts';
import { hostname } from '../../../../lib/resources/system/hostname.ts';
import { swapOff } from '../../../../lib/resources/system/swap-off.ts';
import { timezone } from '../../../../lib/resources/system/timezone.ts';
import { sh } from '../../../../lib/script/sh.ts';
import { planRole } from '../../../../lib/testing/index.ts';
import { hostname as hostnameRole } from '../../../../roles/hostname/index.ts';
import { fakeSystemd } from '../../../support/fake-systemctl.ts';
import { runOn } from '../../../support/resource-harness.ts';
import { sandbox } from '../../../support/sandbox.ts';
import { inventory } from '../../../support/two-hosts.ts';
import { type Kind, outcomeOf } from './apply-twice.ts';
import { tenAtLeast } from './convergence.ts';
import { oddStates } from './path-states.ts';

// Some hundred scripts one after the other: seconds, and minutes where others work on the same processors.
vi.setConfig({ testTimeout: 300_000 });

/** Those that are made at the very path, do not hide the rest of /etc, and differ for a file of the system. */
const states = tenAtLeast(
  Object.entries(oddStates).filter(
    ([title, { leaf }]) => leaf === undefined && !/ disk|mount below|empty folder|setgid/.test(title),
  ),
);

const ownBlock = ['# BEGIN cluster (konverge)', '10.0.0.11 mn01', '10.0.0.21 wn01', '# END cluster (konverge)'];

/** /etc/hosts as the role leaves it: the own name off loopback, the block above the line that contradicts it, if there is one. */
function hostsOf(before: string): string {
  const end = before.includes('\r\n') ? '\r\n' : '\n';
  const ours = ownBlock.map((each) => each + end).join('');
  const text = before.replace(/^127\.0\.1\.1 MN01\r?\n/m, '');
  return text.includes('10.9.9.9') ? text.replace('10.9.9.9', `${ours}10.9.9.9`) : text + ours;
}

const withHold = (before: string): string =>
  before === '' ? '[main]\nexcludepkgs=k\n' : before.replace(/\[main\](\r?\n)/, '[main]$1excludepkgs=k$1');

/** What `pkg` does to hold a package where there is dnf. */
const dnfHeld: AnyResource = {
  kind: 'dnfHold',
  id: 'k',
  probe: {
    script: sh`if [ -f /etc/dnf/dnf.conf ]; then cat /etc/dnf/dnf.conf; fi`,
    parse: (out) => parseDnfExcludes(String(out))('k'),
  },
  diff: (isHeld) => (isHeld === true ? [] : [{ path: 'held', to: 'yes' }]),
  apply: (host) => dnfHold(host, ['k'], true),
};

const kinds: readonly (readonly [string, string, string, Kind])[] = [
  ['dnfHold', '/etc/dnf/dnf.conf', '# mine\n[main]\nproxy_password=x\n', { wish: () => dnfHeld, edited: withHold }],
  [
    'swapOff',
    '/etc/fstab',
    'UUID=1 / ext4 defaults 0 1\n/dev/sda2\tnone swap sw 0 0\n//nas/x /x cifs password=y 0 0\n',
    { wish: () => swapOff(), edited: (before) => before.replace('/dev/sda2', '#/dev/sda2') },
  ],
  ['hostname', '/etc/hostname', '# mine\nold\n', { wish: () => hostname('mn01') }],
  ['timezone', '/etc/localtime', 'TZif\n', { wish: () => timezone('Asia/Shanghai') }],
  ['timezone', '/etc/timezone', 'Etc/UTC\n', { wish: () => timezone('Asia/Shanghai') }],
];

test.each(kinds)('%s, whatever %s is', async (_, path, text, kind) => {
  expect(await outcomesOf(path, text, kind)).toMatchSnapshot();
});

test('the role hostname, whatever /etc/hosts is', async () => {
  const { resources: wishes } = await planRole(hostnameRole({}), { hosts: inventory });
  const text = '127.0.0.1 localhost\n127.0.1.1 MN01\n10.9.9.9 wn01.lan wn01\n10.0.0.11 mn01.lan mn01\n';
  expect(await outcomesOf('/etc/hosts', text, { wish: () => wishes, edited: hostsOf })).toMatchSnapshot();
});

/** One after the other, as there is one such path. */
async function outcomesOf(path: string, text: string, kind: Kind): Promise<Readonly<Record<string, string>>> {
  const it = await sandbox({ mounted: { '/proc/swaps': 'Filename\n' }, uts: true });
  await fakeSystemd(it);
  const outcomes: Record<string, string> = {};
  const folder = dirname(path);
  const beside = [`${folder}/real`, `${folder}/too`];
  for (const [title, state] of states) {
    // Every program that asks what time it is would wait for ever, with or without us.
    if (path === '/etc/localtime' && title === 'a pipe') continue;
    await runOn('dash', sh`umount -R ${path} ${path}/*; rm -rf ${path} ${beside}`, it.environment);
    outcomes[title] = await outcomeOf(kind, { folder, path, state, traced: [path, ...beside] }, it.environment, text);
  }
  const { stdout } = await runOn('dash', sh`ls -A ${folder} | grep konverge`, it.environment);
  expect(stdout.toString()).toBe('');
  return outcomes;
}
