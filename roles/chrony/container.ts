// A container shares the host's clock. With -x, chronyd tracks and serves time but never sets it: chronyd(8).

import { type AnyResource, type Context, type Probe, sh, unit } from '../../lib/index.ts';
import { named, withQuery } from '../../lib/internal.ts';
import { paths } from './paths.ts';

const dropIn = 'konverge-container';

/**
 * From chrony 4.7, the packaged unit has Type=notify, which never starts with a command that forks. An existing drop-in
 * without a type stays as long as it works, because a change restarts chronyd.
 */
const needsTypeProbe = (name: string): Probe<boolean> =>
  withQuery(
    { kind: 'fixed', output: '' },
    {
      script: named(
        'chrony-unit-type',
        sh`file=${`/etc/systemd/system/${name}.d/${dropIn}.conf`}
if [ ! -e "$file" ] || grep -qsxE 'Type=notify(-reload)?' ${`/lib/systemd/system/${name}`} || grep -qs ^Type= "$file"; then echo yes; fi`,
      ),
      parse: (out) => out.toString().trim() === 'yes',
      assumed: false,
    },
  );

export async function trackOnlyDropIn({ facts, read }: Context): Promise<AnyResource> {
  const os = paths[facts.os.family];
  const type = (await read(needsTypeProbe(os.unit))) ? 'Type=forking\n' : '';
  const content = `[Unit]
ConditionCapability=

[Service]
${type}ExecStart=
ExecStart=!/usr/sbin/chronyd -x ${os.options}
`;
  return unit(os.unit, { dropIn, content });
}
