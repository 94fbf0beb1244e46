import { keepalivedConfig } from '../../kube/endpoint/haproxy.ts';
import { showingSetting } from '../../kube/host/replacement.ts';
import { type AnyResource, type Resource, sh } from '../../lib/index.ts';
import { changesSettings } from '../../lib/internal.ts';

/** Prints the current VIPs. `--diff` never shows the file, because its previous content may have a password too. */
const printVips = sh`sed -n '/virtual_ipaddress/{ :more; /}/!{ N; b more; }; s/.*virtual_ipaddress//; s/}.*//; p; }' ${keepalivedConfig} | grep -Eo '([0-9]+\.){3}[0-9]+'`;

/** Makes keepalived.conf report a changed VIP, and tells `withRollback` which hosts must change together. */
export const reportingVipChange = <State, Out>(
  vip: string,
  device: string,
  config: Resource<State, Out>,
): AnyResource => ({
  ...showingSetting({ name: 'virtual IP', current: printVips, desired: [vip] }, config),
  // Members that disagree for three seconds both take the VIP, so all with the same interface change together.
  ...changesSettings([{ name: keepalivedConfig, desired: device }]),
});
