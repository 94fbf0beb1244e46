import { dirname } from 'node:path';
import { expect, test, vi } from 'vitest';
import { planRole } from '../../../../entries/testing.ts';
import type { AnyResource } from '../../../../lib/resources/contract.ts';
import { dnfHold } from '../../../../lib/resources/packages/dnf.ts';
import { parseDnfExcludes } from '../../../../lib/resources/packages/dnf-excludes.ts';
import { hostname } from '../../../../lib/resources/system/hostname.ts';
import { swapOff } from '../../../../lib/resources/system/swap-off.ts';
import { timezone } from '../../../../lib/resources/system/timezone.ts';
import { sh } from '../../../../lib/script/sh.ts';
import { hostname as hostnameRole } from '../../../../roles/hostname/index.ts';
import { fakeSystemd } from '../../../support/fake-systemctl.ts';
import { runOn } from '../../../support/resource-harness.ts';
import { sandbox } from '../../../support/sandbox.ts';
import { inventory } from '../../../support/two-hosts.ts';
import { checkIdempotence, type Subject } from './apply-twice.ts';
import { tenAtLeast } from './convergence.ts';
import { initialStates } from './path-states.ts';

// Runs hundreds of scripts in sequence, which takes minutes on a busy machine.
vi.setConfig({ testTimeout: 300_000 });

/** The states that apply to the exact path, do not hide the rest of /etc, and are relevant to a system file. */
const states = tenAtLeast(
  Object.entries(initialStates).filter(
    ([title, { leaf }]) => leaf === undefined && !/ disk|mount below| empty directory|setgid/.test(title),
  ),
);

const clusterBlock = ['# BEGIN cluster (konverge)', '10.0.0.11 mn01', '10.0.0.21 wn01', '# END cluster (konverge)'];

/** Models the role: the host's name is removed from loopback, and the block goes above any conflicting line. */
function expectedHosts(before: string): string {
  const end = before.includes('\r\n') ? '\r\n' : '\n';
  const blockText = clusterBlock.map((line) => line + end).join('');
  const text = before.replace(/^127\.0\.1\.1 MN01\r?\n/m, '');
  return text.includes('10.9.9.9') ? text.replace('10.9.9.9', `${blockText}10.9.9.9`) : text + blockText;
}

const withHold = (before: string): string =>
  before === '' ? '[main]\nexcludepkgs=k\n' : before.replace(/\[main\](\r?\n)/, '[main]$1excludepkgs=k$1');

/** Wraps the step that `pkg` uses to hold a package with dnf. */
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

const subjects: readonly (readonly [string, string, string, Subject])[] = [
  [
    'dnfHold',
    '/etc/dnf/dnf.conf',
    '# mine\n[main]\nproxy_password=x\n',
    { create: () => dnfHeld, expectedContent: withHold },
  ],
  [
    'swapOff',
    '/etc/fstab',
    'UUID=1 / ext4 defaults 0 1\n/dev/sda2\tnone swap sw 0 0\n//nas/x /x cifs password=y 0 0\n',
    { create: () => swapOff(), expectedContent: (before) => before.replace('/dev/sda2', '#/dev/sda2') },
  ],
  ['hostname', '/etc/hostname', '# mine\nold\n', { create: () => hostname('mn01') }],
  ['timezone', '/etc/localtime', 'TZif\n', { create: () => timezone('Asia/Shanghai') }],
  ['timezone', '/etc/timezone', 'Etc/UTC\n', { create: () => timezone('Asia/Shanghai') }],
];

test.each(subjects)('%s converges or fails with a fix in every state of %s', async (_, path, text, subject) => {
  expect(await checkAllStates(path, text, subject)).toMatchSnapshot();
});

test('the hostname role converges or fails with a fix in every state of /etc/hosts', async () => {
  const { resources } = await planRole(hostnameRole({}), { hosts: inventory });
  const text = '127.0.0.1 localhost\n127.0.1.1 MN01\n10.9.9.9 wn01.lan wn01\n10.0.0.11 mn01.lan mn01\n';
  expect(
    await checkAllStates('/etc/hosts', text, { create: () => resources, expectedContent: expectedHosts }),
  ).toMatchSnapshot();
});

/** Tries the states in sequence, because they share one path. */
async function checkAllStates(path: string, text: string, subject: Subject): Promise<Readonly<Record<string, string>>> {
  const box = await sandbox({ mounted: { '/proc/swaps': 'Filename\n' }, uts: true });
  await fakeSystemd(box);
  const outcomes: Record<string, string> = {};
  const dir = dirname(path);
  const siblings = [`${dir}/real`, `${dir}/too`];
  for (const [title, state] of states) {
    // With a pipe there, every program that reads the local time blocks, regardless of konverge.
    if (path === '/etc/localtime' && title === 'a pipe') continue;
    await runOn('dash', sh`umount -R ${path} ${path}/*; rm -rf ${path} ${siblings}`, box.environment);
    outcomes[title] = await checkIdempotence(
      subject,
      { dir, path, state, traced: [path, ...siblings] },
      box.environment,
      text,
    );
  }
  const { stdout } = await runOn('dash', sh`ls -A ${dir} | grep konverge`, box.environment);
  expect(stdout.toString()).toBe('');
  return outcomes;
}
