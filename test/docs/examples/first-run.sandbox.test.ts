import { expect, test } from 'vitest';
import { sh } from '../../../lib/index.ts';
import { escapeMarkup } from '../../../lib/report/escape.ts';
import {
  readOnlyFolder,
  reportCommand,
  terminalPictures,
  terminalSize,
} from '../../../scripts/pictures/local-commands.ts';
import { read, root } from '../../architecture/imports.ts';
import { machine } from '../../lib/resources/machine.ts';
import { renderTerminal } from '../../support/terminal-emulator.ts';
import { textOf } from '../markdown.ts';

const command = /^npm ci && (docs\/\S+)/m.exec(textOf('README.md'))?.[1] ?? '';

/**
 * The user may be unable to read the checkout and Node where they are, so both are mounted in /srv. The checkout is an
 * overlay whose dist/ belongs to the user, as after `npm ci`. Everything that the user can write is below /srv/written.
 */
const prepare = sh`set -e; echo 'ada:*:4100:4100::/srv/written/home:/bin/sh' >>/etc/passwd; echo ada:x:4100: >>/etc/group
chmod 755 /srv; mount -t tmpfs -o mode=755 none /srv; cd /srv
mkdir -p bin konverge work written/home written/tmp written/clone/dist
: >bin/node; mount --bind ${process.execPath} bin/node
mknod written/clone/dist/cache c 0 0
chown -R ada:ada written
mount -t overlay -o lowerdir=${root},upperdir=/srv/written/clone,workdir=/srv/work overlay konverge
mount --bind written/tmp /tmp`;

const env = sh`env -i -C /srv/konverge HOME=/srv/written/home PATH=/srv/bin:/usr/bin:/bin`;

test.each([
  ['an ordinary user', sh`setpriv --reuid ada --regid ada --init-groups`],
  ['root', sh``],
])("the README's example shows four runs to %s, and leaves nothing behind", async (_, asUser) => {
  const host = await machine();
  await host.sh(prepare);
  await host.sh(sh`chmod 1777 /tmp; rm -rf /var/lib/konverge`);
  const listFiles = () => host.sh(sh`find /srv/written /var/lib/konverge 2>/dev/null | sort`);
  const before = await listFiles();
  const output = await host.sh(sh`${asUser} ${env} ${command} 2>&1`);
  expect(output.split(/^# \d\. /m).slice(1)).toEqual([
    expect.stringMatching(/-port = 80\n +\+port = 8080\n[\s\S]*2 changes to be made/),
    expect.stringMatching(/mode 0664 → 0644[\s\S]*onChange reload[\s\S]*2 changes on 1 of 1 host/),
    expect.stringContaining('Nothing to do'),
    expect.stringMatching(/-debug = true\n[\s\S]*2 changes on 1 of 1 host/),
  ]);
  expect(await listFiles()).toBe(before);
});

/** Runs a command in a terminal as root, which the example changes to nobody. The output ends with the exit code. */
async function runInTerminal(commandLine: string): Promise<string> {
  const host = await machine();
  await host.sh(prepare);
  await host.sh(sh`chmod 1777 /tmp; mkdir -m 555 ${readOnlyFolder}`);
  const script = `stty cols ${terminalSize.columns} rows ${terminalSize.rows}; ${commandLine}`;
  return host.sh(sh`set +e
${env} TERM=xterm LANG=C.UTF-8 script -qec ${script} /dev/null </dev/null; echo "exit $?"`);
}

/** Removes what differs between runs: the temporary folder, durations, the round trips after them, and spacing. */
const normalize = (text: string): string =>
  text.replaceAll(/konverge\.\w{4}|[\d.]+ (?:ms|s|min)\b(?: +\d+$)?|\s/gm, '');

test.each(terminalPictures)('the picture $name shows what its command prints', async (picture) => {
  const screen = (await renderTerminal(await runInTerminal(picture.command), terminalSize)).join('\n');
  expect(screen).toContain(`exit ${picture.exitCode}`);
  const rows = read(`docs/images/${picture.name}.svg`).match(/^<text .*/gm) ?? [];
  expect(rows).not.toEqual([]);
  const printed = normalize(escapeMarkup(screen));
  const outdated = rows.map((row) => row.replaceAll(/<.*?>/g, '')).filter((row) => !printed.includes(normalize(row)));
  expect(outdated, `run npm run pictures; the command prints:\n${screen}`).toEqual([]);
});

test('the command of report.png writes a page with its two changes', async () => {
  const output = await runInTerminal(`${reportCommand('/tmp/run.html')} >/dev/null && cat /tmp/run.html`);
  expect(output).toMatch(/<html[\s\S]*app\.conf[\s\S]*onChange reload[\s\S]*exit 0/);
});
