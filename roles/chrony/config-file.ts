import { showingSetting } from '../../kube/host/replacement.ts';
import { type AnyResource, type Context, file, type Script, sh } from '../../lib/index.ts';
import { rootFile } from '../../lib/internal.ts';
import { paths } from './paths.ts';
import type { ChronyVars } from './vars.ts';

/** Returns chrony.conf. A change shows the previous and the new time sources. */
export function configFile({ facts, template }: Context, vars: ChronyVars): AnyResource {
  const os = paths[facts.os.family];
  const content = template('chrony.conf.ejs', { ...vars, ...os, container: facts.container !== undefined });
  const sources = {
    name: 'time sources',
    current: sh`awk '/^(server|pool) / { print $2 }' ${os.conf}`,
    desired: content.match(/(?<=^(?:server|pool) +)\S+/gm) ?? [],
  };

  return showingSetting(
    sources,
    file(os.conf, { ...rootFile, content, validate: (candidate) => sh`chronyd -p -f ${candidate}`, backup: true }),
  );
}

/** chrony replaces ntpd, and its configuration includes Debian's two directories only if `extra` names them. */
export function supersededFiles({ extra = '' }: ChronyVars): Script {
  const settings = extra.includes('/etc/chrony/conf.d') ? sh`` : sh`/etc/chrony/conf.d/*.conf`;
  const sources = extra.includes('/etc/chrony/sources.d') ? sh`` : sh`/etc/chrony/sources.d/*.sources`;
  return sh`${settings} ${sources} /etc/ntp.conf /etc/ntpsec/ntp.conf`;
}
