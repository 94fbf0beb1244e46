import { chmodSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join, resolve } from 'node:path';
import type { IBufferLine } from '@xterm/headless';
import { cacheDir } from '../../test/lab/layout.ts';
import { spawnInTerminal } from '../../test/support/pseudo-terminal.ts';
import { emulate, readRows, toLines } from '../../test/support/terminal-emulator.ts';
import { readOnlyFolder, reportCommand, terminalSize as size, terminalPictures } from './local-commands.ts';
import { drawPage } from './page-png.ts';
import { drawTerminal } from './terminal-svg.ts';

// `npm run pictures [-- GROUP...]` runs konverge in a terminal, and draws what it shows into docs/images.
//
//   local    The example of the first run. The default. Run it as root: the test expects the user nobody.
//   report   The HTML report of that example. It needs Chromium.
//   install  `npm run demo`, which wipes the lab's hosts and builds a cluster on them.
//   cluster  `status` and a dry run on the demo's cluster, or on that of the project in $KONVERGE_PROJECT.

const root = resolve(import.meta.dirname, '../..');
const project = process.env['KONVERGE_PROJECT'] ?? join(cacheDir, 'demo/my-cluster');
const env = { ...process.env, NO_COLOR: '', TMPDIR: '/tmp', npm_config_progress: 'false' };

/** The output of a command, in the pieces that arrived in each quarter of a second. */
type Recording = readonly string[];

/** @throws Error if the command ends with another exit code */
async function record(command: string, cwd: string, exitCodes: readonly number[] = [0]): Promise<Recording> {
  const terminal = spawnInTerminal(command.split(' '), { cwd, env, size });
  const ends: number[] = [];
  const timer = setInterval(() => ends.push(terminal.screen().length), 250);
  const code = await terminal.ended;
  clearInterval(timer);
  const output = terminal.screen();
  if (code === null || !exitCodes.includes(code))
    throw new Error(`${command} exited with ${code}:\n${output.slice(-4000)}`);
  return [...ends, output.length].map((end, i) => output.slice(ends[i - 1] ?? 0, end));
}

/** @throws Error if the picture would show a path of this machine */
function save(file: string, picture: string | Buffer, text: string): void {
  const path = [root, project, cacheDir, homedir()].find((each) => text.includes(`${each}/`));
  if (path !== undefined) throw new Error(`${file} would show ${path}:\n${text}`);
  writeFileSync(join(root, `docs/images/${file}`), picture);
  process.stdout.write(`docs/images/${file}\n`);
}

const display = async (output: string): Promise<readonly IBufferLine[]> => readRows(await emulate(output, size));

/** Draws the output below a prompt with the command. It leaves out the line with the inventory's path. */
async function saveTerminal(name: string, recording: Recording, command?: string): Promise<void> {
  const output = recording.join('').replace(/inventory: .*\r\n/, '');
  const rows = await display(command === undefined ? output : `$ ${command}\n${output}`);
  save(`${name}.svg`, drawTerminal(rows), toLines(rows).join('\n'));
}

async function drawLocal(): Promise<void> {
  mkdirSync(readOnlyFolder, { mode: 0o555 });
  try {
    for (const { name, command, exitCode } of terminalPictures)
      await saveTerminal(name, await record(command, root, [exitCode]));
  } finally {
    rmSync(readOnlyFolder, { recursive: true });
  }
}

async function drawReport(): Promise<void> {
  const folder = mkdtempSync('/tmp/konverge-pictures-');
  try {
    // The example runs as nobody if root starts it.
    chmodSync(folder, 0o733);
    await record(reportCommand(join(folder, 'run.html')), root);
    const html = readFileSync(join(folder, 'run.html'), 'utf8');
    save('report.png', await drawPage(html), html);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/** Draws the screen halfway through the play that joins the nodes. Its title is redrawn every second. */
async function drawInstallation(): Promise<void> {
  const recording = await record('npm run --silent demo', root);
  const moments = recording.flatMap((piece, i) =>
    /Join nodes to the cluster\S* +\d of \d hosts done/.test(piece) ? [i] : [],
  );
  const moment = moments[Math.floor(moments.length / 2)];
  if (moment === undefined) throw new Error('the demo never showed the play that joins the nodes');
  const output = recording.slice(0, moment + 1).join('');
  // The demo's own messages precede the line with the title of the run.
  const start = output.lastIndexOf('\n', output.search(/site: \d hosts/)) + 1;
  await saveTerminal('install', [output.slice(start)], 'npx konverge site');
}

async function drawCluster(): Promise<void> {
  const status = 'npx konverge status';
  await saveTerminal('status', await record(status, project, [0, 5]), status);
  const check = 'npx konverge site --check -e';
  const override = 'sysctl."vm.max_map_count"=524288';
  await saveTerminal('site-check', await record(`${check} ${override}`, project), `${check} '${override}'`);
}

const groups = new Map(
  Object.entries({ local: drawLocal, report: drawReport, install: drawInstallation, cluster: drawCluster }),
);
const selected = (process.argv.length > 2 ? process.argv.slice(2) : ['local']).map((name) => {
  const draw = groups.get(name);
  if (draw === undefined) throw new Error(`unknown group ${name}: use ${[...groups.keys()].join(', ')}`);
  return draw;
});
for (const draw of selected) await draw();
