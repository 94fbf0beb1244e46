// The kubelet delays a shutdown with an inhibitor lock of logind. It raises logind's limit in a drop-in of its own, and
// turns graceful node shutdown off if a later drop-in lowers it again.

import { posix } from 'node:path';
import { type Context, directory, file, type Probe, sh } from '../../lib/index.ts';
import { named, rootDirectory, rootFile, withQuery } from '../../lib/internal.ts';

const kubeletDropIn = '99-kubelet.conf';
const localFolder = '/etc/systemd/logind.conf.d';
const ownName = 'zz-konverge.conf';
const ownDropIn = `${localFolder}/${ownName}`;

interface InhibitDelay {
  readonly path: string;
  readonly seconds: number;
}

/** systemd lists the files in the order in which they apply, without masked ones, and converts the time to microseconds. */
const printInhibitDelay = sh`systemd-analyze cat-config systemd/logind.conf 2>/dev/null |
  awk '/^# \/.*\.conf$/ { file = substr($0, 3) }
    sub(/^[ \t]*InhibitDelayMaxSec[ \t]*=/, "") { last = file "\n" $0 }
    END { print last }' |
  { read -r file && read -r value && echo "$file" && systemd-analyze timespan "$value" 2>/dev/null; }
exit 0`;

/** Reads the last setting of InhibitDelayMaxSec, if there is one. */
const inhibitDelayProbe: Probe<InhibitDelay | undefined> = withQuery(
  { kind: 'fixed', output: '' },
  {
    script: named('inhibit-delay', printInhibitDelay),
    parse(out: Buffer) {
      const [, path, microseconds] = /^(\/.+)\n.*\n.*s: (\d+)\n/.exec(out.toString('utf8')) ?? [];
      return path === undefined ? undefined : { path, seconds: Number(microseconds) / 1e6 };
    },
  },
);

/** Whether the kubelet's own drop-in cannot raise this limit to `seconds`. */
function isTooLow({ path, seconds: limit }: InhibitDelay, seconds: number): boolean {
  const { dir, base } = posix.parse(path);
  return limit < seconds && dir.endsWith('.conf.d') && base > kubeletDropIn;
}

/** A package's limit is only a default, such as that of unattended-upgrades. One in /etc is the operator's decision. */
const mayOverride = ({ path }: InhibitDelay): boolean =>
  path === ownDropIn || (!path.startsWith('/etc/') && posix.basename(path) < ownName);

/** Notes a drop-in with which the kubelet cannot delay a shutdown for `seconds`, and which konverge does not override. */
export async function noteShutdownLimit(
  { read, note }: Pick<Context, 'read' | 'note'>,
  seconds: number | undefined,
): Promise<void> {
  if (seconds === undefined) return;
  const limit = await read(inhibitDelayProbe);
  if (limit === undefined || !isTooLow(limit, seconds) || mayOverride(limit)) return;
  const local = `${localFolder}/${posix.basename(limit.path)}`;
  const fix = limit.path === local ? 'remove that line' : `mask the file with a link from ${local} to /dev/null`;
  note(
    `graceful node shutdown is off: the kubelet needs ${seconds} s, but ${limit.path} limits InhibitDelayMaxSec to ${limit.seconds} s; ${fix}, then restart the kubelet`,
    { id: 'shutdown-limit' },
  );
}

/** Overrides a package's limit that is below `seconds`. The kubelet reloads logind when it next starts. */
export async function raiseShutdownLimit(
  { ensure, read }: Pick<Context, 'ensure' | 'read'>,
  seconds: number | undefined,
): Promise<void> {
  if (seconds === undefined) return;
  const limit = await read(inhibitDelayProbe);
  if (limit === undefined || !mayOverride(limit) || !(limit.path === ownDropIn || isTooLow(limit, seconds))) return;
  const content = `# Managed by konverge, for the kubelet's graceful node shutdown.\n[Login]\nInhibitDelayMaxSec=${Math.ceil(seconds)}\n`;
  await ensure(directory(localFolder, rootDirectory), file(ownDropIn, { ...rootFile, content }));
}
