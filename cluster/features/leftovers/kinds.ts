// What stays on a host after it was removed from the vars, because it has data or dependants, or because the vars say to leave it.

import { scheduledBackupDir } from '../../../kube/backup/timer.ts';
import { hasReceipt } from '../../../kube/downloads/release.ts';
import { listReleasePlugins } from '../../../kube/network/cni-plugins.ts';
import { type Script, sh } from '../../../lib/index.ts';
import { chronyFiles, hasSources } from '../../../roles/chrony/internal.ts';
import { publicService, servicePath } from '../../../roles/firewalld/internal.ts';
import { packages } from '../../../roles/package-repos/internal.ts';
import { unmanagedDevicesFile } from '../../../roles/sysctl/internal.ts';
import { resolveMirror } from '../../core/mirrors.ts';
import { type ClusterHost, isControlPlane, isNode, servesBundle } from '../../core/topology.ts';
import { usesAddons } from '../addons/status.ts';
import { getRequirements } from '../host/requirements.ts';
import { defaultPool } from '../host/schema.ts';
import { usesHelm } from '../runtime.ts';
import { getAuditLogSpace } from '../security/audit.ts';
import { getSecuritySetting } from '../security/schema.ts';

type ListNames = (host: ClusterHost, controlPlane: ClusterHost | undefined) => readonly string[];

export interface LeftoverKind {
  /** The names that the vars ask for. */
  readonly wanted: ListNames;
  /** Further names that are in use, and so are no leftovers. */
  readonly needed?: ListNames;
  /** All possible names, if `exists` proves that konverge put one there. Without it, the wanted names are recorded. */
  readonly known?: readonly string[];
  /** Exits 0 while it is on the host. */
  readonly exists: (name: string) => Script;
  /** Says what has stayed, and how to remove it. */
  readonly describe: (name: string) => string;
}

const onlyIf = (condition: boolean, ...names: readonly string[]): readonly string[] => (condition ? names : []);

const hasHeader = (path: string): Script =>
  sh`[ -f ${path} ] && read -r line <${path} && case $line in '#'*' by konverge'*) ;; *) false ;; esac`;

const hasMatch = (pattern: Script): Script => sh`set -- ${pattern} && [ -e "$1" ]`;

const debianSources = ['/etc/apt/sources.list', '/etc/apt/sources.list.d/debian.sources'];
const rockySources = ['/etc/yum.repos.d/rocky.repo', '/etc/yum.repos.d/rocky-extras.repo'];

/** By the type in the host's record, which must never change. The id of the note is `TYPE-kept`. */
export const leftoverKinds: Readonly<Record<string, LeftoverKind>> = {
  'extra-package': {
    wanted: ({ vars }) => vars.packages.extra,
    needed: (host, first) => [...packages.debian, ...packages.rhel, ...getRequirements(host, first).packages],
    exists: (name) => sh`dpkg-query -s ${name} | grep -q '^Status: .* installed$' || rpm -q ${name}`,
    describe: (name) =>
      `${name} was removed from packages.extra, but is still installed; if nothing needs it, remove it with apt or dnf`,
  },
  program: {
    wanted: (host) => [
      ...onlyIf(isNode(host) && host.vars.nerdctl.enabled, 'nerdctl'),
      ...onlyIf(isControlPlane(host) && usesHelm(host), 'helm'),
    ],
    needed: (host) => onlyIf(isControlPlane(host) && usesAddons(host.vars), 'helm'),
    exists: (name) => sh`${hasReceipt(name)} && [ -e ${`/usr/local/bin/${name}`} ]`,
    describe: (name) => `${name}.enabled is false, but it is still installed; delete /usr/local/bin/${name}`,
  },
  'cni-plugin': {
    wanted: (host) => onlyIf(isNode(host), ...(host.vars.cniPlugins.plugins ?? [])),
    needed: ({ vars }) => vars.cniPlugins.plugins ?? listReleasePlugins(vars.versions.cniPlugins),
    exists: (name) => sh`[ -e ${`/opt/cni/bin/${name}`} ]`,
    describe: (name) =>
      `${name} was removed from cniPlugins.plugins; if no network needs it, delete /opt/cni/bin/${name}`,
  },
  'time-sources': {
    known: chronyFiles,
    wanted: ({ vars }) => onlyIf(hasSources(vars.chrony), ...chronyFiles),
    // A file with only the public pool needs no note: the vars have never named that source.
    exists: (path) =>
      sh`${hasHeader(path)} && grep -E '^(server|pool|peer|refclock|sourcedir|confdir|include|allow) ' ${path} | grep -qvE ${`^pool +${defaultPool} `}`,
    describe: (path) =>
      `the vars name no time source, so the host keeps the settings of earlier vars in ${path}; restore its oldest backup, ${path}.*~, and restart chrony`,
  },
  'package-mirror': {
    known: [...debianSources, ...rockySources],
    wanted(host) {
      const { debian, rocky } = resolveMirror(host.vars).packageMirror ?? {};
      return [
        ...onlyIf(servesBundle(host) || debian !== undefined, ...debianSources),
        ...onlyIf(servesBundle(host) || rocky !== undefined, ...rockySources),
      ];
    },
    exists: hasHeader,
    describe: (path) =>
      `${path} is still that of an earlier package mirror; restore the distribution's version from ${path}.*~, or delete the file if it had none`,
  },
  firewall: {
    known: [servicePath(publicService)],
    wanted: ({ vars }) => onlyIf(vars.firewall !== 'unmanaged', servicePath(publicService)),
    exists: (path) => sh`[ -e ${path} ] && systemctl is-active --quiet firewalld`,
    describe: () =>
      'firewall is unmanaged, but firewalld keeps the rules of earlier vars; set firewall to rules or off, or replace /etc/firewalld/*/konverge*.xml by your own rules',
  },
  'network-manager': {
    known: [unmanagedDevicesFile],
    wanted: ({ vars }) => onlyIf(vars.networkManager !== 'leave', unmanagedDevicesFile),
    exists: (path) => sh`[ -e ${path} ]`,
    describe: (path) =>
      `networkManager is leave, but ${path} still applies; delete it, and run \`nmcli general reload conf\``,
  },
  backups: {
    known: [scheduledBackupDir],
    wanted: (host) => onlyIf(isControlPlane(host) && host.vars.backup.schedule !== 'never', scheduledBackupDir),
    exists: (path) => hasMatch(sh`${path}/*.tgz`),
    describe: (path) =>
      `this host takes no scheduled backups, but ${path} still has backups with the cluster's keys; move or delete them`,
  },
  'audit-log': {
    wanted(host) {
      const log = isControlPlane(host) ? getAuditLogSpace(getSecuritySetting(host.vars, 'audit')) : undefined;
      return log === undefined ? [] : [log.directory];
    },
    exists: (directory) => hasMatch(sh`${directory}/audit*.log`),
    describe: (directory) => `security.audit no longer uses ${directory}, which still has logs; move or delete them`,
  },
};
