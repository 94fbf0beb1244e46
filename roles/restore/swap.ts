import { command, type HostView, type Resource, removal, sh, waitFor } from '../../lib/index.ts';
import { defineEtcdTools, etcdClientOptions } from '../../lib/kubernetes/internal.ts';
import { localEtcdctl } from '../etcd/member-state.ts';
import { previousDataFolder, stagedFolder } from './stage.ts';
import type { RestoreVars } from './vars.ts';

/** The data of the backup are in place; the old ones lie beside them. Each of the two moves can be the last before a kill. */
export function dataSwapped(vars: RestoreVars, id: string): Resource<unknown> {
  const [staged, old, member] = [stagedFolder(vars, id), previousDataFolder(vars, id), `${vars.dataDir}/member`];
  return command('data exchanged', {
    changes: [{ path: member, from: `the old data: they stay in ${old}`, to: 'those of the backup' }],
    unless: sh`[ -e ${old} ] && [ ! -e ${staged} ]`,
    run: sh`${removal}
if [ ! -e ${old} ]; then
  if [ -e ${member} ]; then mv ${member} ${old}; else mkdir -m 700 ${old}; fi || exit 1
fi
[ ! -e ${staged}/member ] || mv ${staged}/member ${member} || exit 1
remove_tree ${staged}`,
  });
}

export const etcdStarted = command('etcd started', {
  unless: sh`[ "$(systemctl is-active etcd.service)" = active ]`,
  run: sh`systemctl start etcd.service`,
});

/** Waits until this member has a quorum behind it: the others are started at the same time. */
export function memberHealthy(host: HostView, { external }: RestoreVars): Resource<unknown> {
  const { endpoints, flags } = etcdClientOptions(undefined);
  const asked = external
    ? sh`${localEtcdctl(host.address)}
e endpoint health`
    : sh`${defineEtcdTools(false)}
ctl --endpoints=${endpoints.join(',')} ${flags} --command-timeout=5s endpoint health`;
  return waitFor(`etcd of ${host.name} is healthy`, {
    until: asked,
    seconds: 180,
    fix: 'look at the logs of etcd on each of its hosts; the same command again goes on from here',
  });
}
