// The kubelet delays a shutdown with an inhibitor lock of logind. It raises logind's limit in a drop-in of its own, and
// turns graceful node shutdown off if a later drop-in lowers it again.

import { posix } from 'node:path';
import { type Context, type Probe, sh } from '../../lib/index.ts';
import { named } from '../../lib/internal.ts';

const kubeletDropIn = '99-kubelet.conf';

interface InhibitDelay {
  readonly file: string;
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
export const inhibitDelayProbe: Probe<InhibitDelay | undefined> = {
  script: named('inhibit-delay', printInhibitDelay),
  parse(out) {
    const [, file, microseconds] = /^(\/.+)\n.*\n.*s: (\d+)\n/.exec(out.toString('utf8')) ?? [];
    return file === undefined ? undefined : { file, seconds: Number(microseconds) / 1e6 };
  },
};

/** Notes a drop-in with which the kubelet cannot delay a shutdown for `seconds`. */
export async function noteShutdownLimit(
  { read, note }: Pick<Context, 'read' | 'note'>,
  seconds: number | undefined,
): Promise<void> {
  if (seconds === undefined) return;
  const limit = await read(inhibitDelayProbe);
  if (limit === undefined || limit.seconds >= seconds) return;
  const { dir, base } = posix.parse(limit.file);
  if (!dir.endsWith('.conf.d') || base <= kubeletDropIn) return;
  const own = `/etc/systemd/logind.conf.d/${base}`;
  const fix = limit.file === own ? 'remove that line' : `mask the file with a link from ${own} to /dev/null`;
  note(
    `graceful node shutdown is off: the kubelet needs ${seconds} s, but ${limit.file} limits InhibitDelayMaxSec to ${limit.seconds} s; ${fix}, then restart the kubelet`,
    { id: 'shutdown-limit' },
  );
}
