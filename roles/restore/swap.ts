import { defineEtcdTools, etcdClientOptions } from '../../kube/etcd/etcdctl.ts';
import { localEtcdctl } from '../../kube/etcd/external/member-state.ts';
import { command, type HostView, type Resource, removal, sh, waitFor } from '../../lib/index.ts';
import { previousDataFolder, stagedFolder } from './stage.ts';
import type { RestoreVars } from './vars.ts';

/** Moves the live data aside and the staged data into its place. Safe to interrupt after either move. */
export function dataSwapped(vars: RestoreVars, id: string): Resource<unknown> {
  const [staged, old, member] = [stagedFolder(vars, id), previousDataFolder(vars, id), `${vars.dataDir}/member`];
  return command('etcd data directory', {
    changes: [{ path: `replace ${member} with the snapshot and keep the previous data in ${old}` }],
    what: 'swap the etcd data directory',
    unless: sh`[ -e ${old} ] && [ ! -e ${staged} ]`,
    run: sh`${removal}
if [ ! -e ${old} ]; then
  if [ -e ${member} ]; then mv ${member} ${old}; else mkdir -m 700 ${old}; fi || exit 1
fi
[ ! -e ${staged}/member ] || mv ${staged}/member ${member} || exit 1
remove_tree ${staged}`,
  });
}

export const etcdStarted = command('etcd.service', {
  changes: [{ path: 'start etcd' }],
  what: 'start etcd',
  unless: sh`[ "$(systemctl is-active etcd.service)" = active ]`,
  run: sh`systemctl start etcd.service`,
});

/** Waits until this member has quorum. The other members start concurrently. */
export function memberHealthy(host: HostView, { external }: RestoreVars): Resource<unknown> {
  const { endpoints, flags } = etcdClientOptions(undefined);
  const checkHealth = external
    ? sh`${localEtcdctl(host.address)}
e endpoint health`
    : sh`${defineEtcdTools(false)}
ctl --endpoints=${endpoints.join(',')} ${flags} --command-timeout=5s endpoint health`;
  return waitFor(`etcd member ${host.name} is healthy`, {
    until: checkHealth,
    seconds: 180,
    fix: 'check the etcd logs on each member, then run the same command again to resume',
  });
}
