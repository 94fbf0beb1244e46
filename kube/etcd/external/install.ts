import { dirname } from 'node:path';
import {
  type AnyResource,
  archive,
  type Context,
  command,
  directory,
  type Facts,
  noConflictingPackages,
  pkg,
  type Resource,
  sh,
  sourceFor,
  unit,
} from '../../../lib/index.ts';
import { isAtLeast } from '../../../lib/internal.ts';
import { memberFlags } from './flags.ts';
import { noOtherEtcd } from './member-state.ts';
import { account, etcdBinary, initialEnv, pkiFolder } from './paths.ts';
import type { EtcdVars } from './vars.ts';
import { supportedVersionChange } from './version-check.ts';

interface Installation {
  /** The binaries and the unit. etcd is restarted if one of them changed since it started. */
  readonly restartOn: readonly AnyResource[];
  readonly resources: readonly AnyResource[];
}

export const etcdBinaries = (facts: Facts, { version, source }: Pick<EtcdVars, 'version' | 'source'>): AnyResource =>
  archive(dirname(etcdBinary), {
    name: 'etcd',
    strip: 1,
    ...sourceFor(facts, 'etcd', source),
    // etcdutl restores snapshots since 3.5, and is the only tool that can since 3.6.
    members: { etcd: 'etcd', etcdctl: 'etcdctl', ...(isAtLeast(version, '3.5') ? { etcdutl: 'etcdutl' } : {}) },
  });

/** Returns all resources except certificates and the service. They first reject a host that has another etcd. */
export function etcdInstallation({ facts, host, template, check }: Context, vars: EtcdVars): Installation {
  const binaries = etcdBinaries(facts, vars);
  const { sha256 } = sourceFor(facts, 'etcd', vars.source);
  const unitFile = unit('etcd.service', {
    content: template('etcd.service.ejs', {
      account,
      initialEnv,
      unsupportedArch: facts.arch === 'arm64' && vars.version.startsWith('3.4.') ? 'arm64' : '',
      flags: memberFlags(host, vars),
    }),
  });
  return {
    restartOn: [binaries, unitFile],
    resources: [
      noConflictingPackages(['etcd', 'etcd-server'], 'it installs a second etcd with its own unit and data'),
      noOtherEtcd(vars.dataDir),
      supportedVersionChange(host.address, vars, sha256, check && vars.afterIntermediate === true),
      pkg('openssl'),
      etcdAccount(vars.dataDir),
      binaries,
      directory(pkiFolder),
      directory(vars.dataDir, { mode: 0o700, owner: account, group: account }),
      etcdKubeletDropInAbsent,
      unitFile,
    ],
  };
}

const etcdAccount = (home: string): Resource<unknown> =>
  command(`user ${account}`, {
    changes: [{ path: 'create the system user and group' }],
    unless: sh`getent passwd ${account} && getent group ${account}`,
    run: sh`getent group ${account} >/dev/null || groupadd --system ${account} || exit 1
getent passwd ${account} >/dev/null ||
  useradd --system --gid ${account} --home-dir ${home} --no-create-home --shell /usr/sbin/nologin ${account}`,
  });

const standaloneDropIn = '/etc/systemd/system/kubelet.service.d/20-etcd-service-manager.conf';

/**
 * Removes the drop-in from the Kubernetes guide to setting up etcd with kubeadm. It makes the kubelet run standalone,
 * so a control plane on the same host fails with "node not found".
 */
export const etcdKubeletDropInAbsent: Resource<unknown> = command('no standalone-kubelet drop-in', {
  changes: [{ path: `remove ${standaloneDropIn}, which prevents the kubelet from registering its Node` }],
  unless: sh`[ ! -e ${standaloneDropIn} ]`,
  run: sh`rm -f ${standaloneDropIn} && systemctl daemon-reload && systemctl try-restart kubelet.service`,
});
