import {
  type EtcdVersions,
  etcdBinaries,
  etcdKubeletDropInAbsent,
  etcdVersionsProbe,
  hasOwnEtcdPrograms,
} from '../../kube/etcd/external/install.ts';
import { account, etcdBinary, initialEnv, memberMarker, pkiFolder } from '../../kube/etcd/external/paths.ts';
import type { EtcdVars } from '../../kube/etcd/external/vars.ts';
import { describeV2Entries, v2EntriesProbe } from '../../kube/etcd/v2-entries.ts';
import { checkEtcdPrerequisite, checkEtcdUpgradePath } from '../../kube/etcd/versions.ts';
import { etcdManifest } from '../../kube/paths.ts';
import {
  type AnyResource,
  type Context,
  command,
  directory,
  noConflictingPackages,
  pkg,
  precondition,
  type Resource,
  refused,
  sh,
  sourceFor,
  takeover,
  unit,
} from '../../lib/index.ts';
import { archiveReceipts, minorVersion, rootDirectory } from '../../lib/internal.ts';
import { memberFlags } from './flags.ts';

interface Installation {
  /** The binaries and the unit. etcd is restarted if one of them changed since it started. */
  readonly restartOn: readonly AnyResource[];
  readonly resources: readonly AnyResource[];
}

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
      ...(minorVersion(vars.version) === '3.7' ? [noV2Entries(host.name)] : []),
      takeover('etcd', { of: [binaries, unitFile], allow: vars.takeOver, isOwn: hasOwnEtcdPrograms }),
      pkg('openssl'),
      etcdAccount(vars.dataDir),
      binaries,
      directory(pkiFolder, rootDirectory),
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

/**
 * Refuses to install another minor version unless etcd supports that change. `assumeIntermediate` is for the dry run of
 * an upgrade, which has not installed the intermediate release. Costs no process if the archive is already installed.
 */
export function supportedVersionChange(
  address: string,
  { version, dataDir }: EtcdVars,
  sha256: string,
  assumeIntermediate: boolean,
): Resource<EtcdVersions> {
  const probe = etcdVersionsProbe(address, dataDir);
  const receipt = `${archiveReceipts}/etcd`;
  const script = sh`if [ -r ${receipt} ]; then
  while read -r line; do [ "$line" != ${`archive ${sha256}`} ] || exit 0; done <${receipt}
fi
${probe.script}`;
  return precondition('etcd-version', version, {
    probe: { ...probe, script },
    refuse({ installed, cluster }) {
      if (installed === undefined || minorVersion(installed) === minorVersion(version)) return undefined;
      // While the versions are mixed, etcd allows a member to move to the version of another, in either direction.
      const isMixed = cluster.some((other) => minorVersion(other) === minorVersion(version));
      const [problem] = [
        ...(isMixed ? [] : checkEtcdUpgradePath([installed, ...cluster], version, 'versions.etcd')),
        ...(assumeIntermediate ? [] : checkEtcdPrerequisite([installed, ...cluster], version)),
      ];
      return problem && refused(problem.message, { fix: problem.fix });
    },
  });
}

/** Refuses to replace etcd 3.6 while 3.7 could not replay the member's log. */
export const noV2Entries = (name: string): Resource<boolean> =>
  precondition('etcd-log', name, {
    probe: {
      ...v2EntriesProbe,
      script: sh`${etcdBinary} --version 2>/dev/null | grep -q '^etcd Version: 3\.6\.' || exit 0
${v2EntriesProbe.script}`,
    },
    refuse(hasEntries) {
      const { message, fix } = describeV2Entries(name, true);
      return hasEntries ? refused(message, { fix }) : undefined;
    },
  });

/** Rejects a host that has a stacked etcd member, or etcd data that this role did not create. */
const noOtherEtcd = (dataDir: string): Resource<string> =>
  precondition('etcd-data', dataDir, {
    probe: {
      script: sh`if [ -e ${etcdManifest} ]; then echo pod
elif [ ! -e ${memberMarker} ] && ls ${dataDir}/member/wal/*.wal >/dev/null 2>&1; then echo data
fi`,
      parse: (out) => out.toString('utf8').trim(),
    },
    refuse(conflict) {
      if (conflict === 'pod') {
        return refused('this host already runs a stacked etcd member managed by kubeadm', {
          fix: 'set cluster.etcd: stacked, because an existing cluster cannot change its etcd topology',
        });
      }
      if (conflict !== 'data') return undefined;
      return refused(`${dataDir} contains etcd data that konverge did not create`, {
        fix: 'this role does not take over another etcd: use another host, or see node_modules/konverge/roles/etcd/README.md to start from a restored snapshot',
      });
    },
  });
