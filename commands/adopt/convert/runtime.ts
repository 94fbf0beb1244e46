// Replaces containerd and runc. Their containers keep running.

import { posix } from 'node:path';
import { restoredCgroups } from '../../../kube/containerd/cgroups.ts';
import { runcPath } from '../../../kube/paths.ts';
import type { Resource } from '../../../lib/index.ts';
import { command, sh } from '../../../lib/index.ts';
import { containerd } from '../../../roles/containerd/index.ts';
import { listDrainReasons } from '../../../roles/node-drained/internal.ts';
import { runc } from '../../../roles/runc/index.ts';
import { readVersion, runtimeConfig, selectRuntimePackages } from '../read/survey.ts';
import { type Conversion, keptAside, previewed, restoreOnFailure } from './steps.ts';

const programs = ['containerd', 'containerd-shim-runc-v2', 'ctr'];
const unitPath = '/etc/systemd/system/containerd.service';

/**
 * Moves the installed programs and their unit to konverge's paths, and removes their packages. That stops containerd, so
 * one script, which outlives the connection, also starts it again. rpm renames the configuration.
 *
 * Links keep the old paths valid: containerd forgets a running container whose shim is gone, and starts a second one.
 */
const unpackagedRuntime: Resource<unknown> = command('runtime without packages', {
  what: 'copy containerd and runc to /usr/local, and remove their packages',
  unless: sh`${selectRuntimePackages}
[ $# = 0 ] && [ -x ${runcPath} ] && [ -f ${unitPath} ]`,
  run: sh`trap '' HUP PIPE
set +e
copy() { [ -x "$2" ] || { cp "$(command -v "$1")" "$2.part" && mv "$2.part" "$2"; }; }
for name in ${programs}; do copy "$name" "/usr/local/bin/$name" || exit 1; done
copy runc ${runcPath} || exit 1
unit=$(sed 's|^ExecStart=[^ ]*|ExecStart=/usr/local/bin/containerd|' "$(systemctl show --value -p FragmentPath containerd)") || exit 1
printf '%s\n' "$unit" >${unitPath} && systemctl daemon-reload || exit 1
${selectRuntimePackages}
[ $# != 0 ] || exit 0
packaged=$(ls /usr/bin/containerd-shim-runc-v2 /usr/bin/runc /usr/sbin/runc 2>/dev/null)
log=$(if command -v dpkg >/dev/null; then dpkg --force-hold --remove "$@"; else rpm -e "$@"; fi 2>&1)
code=$?
hash -r
for path in $packaged; do [ -e "$path" ] || ln -sf "$(command -v "\${path##*/}")" "$path"; done
[ -e ${runtimeConfig} ] || mv ${runtimeConfig}.rpmsave ${runtimeConfig}
systemctl reenable --quiet containerd; systemctl start containerd || exit 1
printf '%s\n' "$log"
exit $code`,
});

/** Lists the version changes for which `upgrade` would drain the node. */
export function listRuntimeChanges({ host, survey }: Pick<Conversion, 'host' | 'survey'>): readonly string[] {
  const current = { containerd: readVersion(survey, 'containerd') ?? '', runc: readVersion(survey, 'runc') ?? '' };
  return listDrainReasons({ ...current, kubelet: '' }, { ...host.vars.versions, kubelet: '' });
}

export async function convertRuntime(conversion: Conversion): Promise<void> {
  const { context, host, vars, survey } = conversion;
  const { versions } = host.vars;
  const changes = [
    'restart containerd; containers keep running',
    ...survey.list('packages').map((name) => `remove the package ${name}, even if it is held`),
    `install containerd ${versions.containerd} and runc ${versions.runc} in /usr/local`,
    `replace ${runtimeConfig}, the registry files and the unit`,
  ];
  await previewed(conversion, 'runtime', changes, async () => {
    const files = [
      ...programs.map((name) => `/usr/local/bin/${name}`),
      runcPath,
      unitPath,
      posix.dirname(runtimeConfig),
    ];
    await context.ensure(restoredCgroups(), unpackagedRuntime, keptAside('runtime', files));
    await restoreOnFailure(conversion, { name: 'runtime', unit: 'containerd.service' }, async () => {
      await context.use(runc(vars.runc(host)));
      await context.use(containerd(vars.containerd(host)));
    });
  });
}
