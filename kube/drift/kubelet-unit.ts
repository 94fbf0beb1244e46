// Checks what starts the kubelet. These files belong to the packages or to the operator, so konverge only names them.

import { type Context, type Diagnostic, type Facts, type Probe, type Script, sh } from '../../lib/index.ts';
import { sections } from '../../lib/internal.ts';
import { type Report, reports } from '../host/report.ts';
import { exitUnlessRepairable } from './node-state.ts';

const programs = ['kubeadm', 'kubectl', 'kubelet'];
const unitDir = '/usr/lib/systemd/system';
const unitFiles = ['kubelet.service', 'kubelet.service.d/10-kubeadm.conf'];

/** The drop-in of the package kubeadm sets these. */
const packagedFlags = new Set(['--config', '--kubeconfig', '--bootstrap-kubeconfig']);

interface UnitState {
  readonly missing: readonly string[];
  /** The names of the other flags, by file. */
  readonly flags: ReadonlyMap<string, readonly string[]>;
}

/** Parses the output of `grep -H`, which has every line of the unit and of its environment file. */
export function parseAddedFlags(output: string): UnitState['flags'] {
  const flags = new Map<string, readonly string[]>();
  const joined = output.replaceAll(/\\\r?\n[^:\n]*:/g, ' ');
  for (const [, path = '', value = ''] of joined.matchAll(
    /^([^:\n]+):[ \t]*(?:Environment|ExecStart|KUBELET_\w+) *(=.*)/gm,
  )) {
    const added = (value.match(/(?<=[\s"'=])--[a-z][\w-]*/g) ?? []).filter((flag) => !packagedFlags.has(flag));
    if (added.length > 0) flags.set(path, [...(flags.get(path) ?? []), ...added]);
  }
  return flags;
}

const listMissingUnitFiles: Script = sh`for name in ${unitFiles}; do
  [ -s ${unitDir}/"$name" ] || [ -s "/lib/systemd/system/$name" ] || [ -s "/etc/systemd/system/$name" ] || echo ${unitDir}/"$name"
done`;

const unitProbe: Probe<UnitState> = sections(
  'kubelet-unit',
  {
    missing: sh`${exitUnlessRepairable}
for name in ${programs}; do command -v "$name" >/dev/null || echo "/usr/bin/$name"; done
${listMissingUnitFiles}`,
    lines: sh`grep -sH '' /etc/default/kubelet /etc/sysconfig/kubelet ${unitDir}/kubelet.service ${unitDir}/kubelet.service.d/*.conf \
  /etc/systemd/system/kubelet.service /etc/systemd/system/kubelet.service.d/*.conf || :`,
  },
  (output) => ({ missing: output('missing').split('\n').filter(Boolean), flags: parseAddedFlags(output('lines')) }),
);

/** It keeps the installed versions, which can be older than the vars' before an upgrade. */
function reinstallCommand(family: Facts['os']['family']): string {
  const install =
    family === 'debian'
      ? `apt-get install -y --reinstall --allow-change-held-packages $(dpkg-query -W ${programs.join(' ')} | tr '\\t' =)`
      : `dnf reinstall -y --disableexcludes=all ${programs.join(' ')}`;
  return `${install} && systemctl daemon-reload && systemctl restart kubelet`;
}

/** Names the missing files of Kubernetes' packages, and the kubelet's flags that do not come from the vars. */
export async function noteKubeletUnit(context: Context): Promise<void> {
  // An environment file may have the password of a proxy.
  const { missing, flags } = await context.read({ ...unitProbe, script: { ...unitProbe.script, isSecret: true } });
  const reinstall = reinstallCommand(context.facts.os.family);
  for (const path of missing)
    context.note(`${path} is missing; run \`${reinstall}\` on the node, then site`, { id: 'kubeadm-drift' });
  for (const [path, names] of flags) {
    const undo = path.startsWith(unitDir)
      ? `run \`${reinstall}\``
      : 'delete them there and run `systemctl daemon-reload && systemctl restart kubelet`';
    context.note(
      `${path} gives the kubelet ${names.join(', ')}, which can override the vars; move the flags that you need to kubeadm.kubeletExtraArgs, then ${undo} on the node`,
      { id: 'kubelet-flags-unmanaged' },
    );
  }
}

/** The kubelet's unit, or kubeadm's drop-in for it, is missing on a node. */
export interface MissingUnit extends Diagnostic {
  readonly fix: string;
  /** Whether the kubelet still runs with a kubeconfig, because it was started before the file was removed. */
  readonly isRunning: boolean;
}

/** Prints `KEY VALUE` lines for `parseMissingUnit`, and nothing if the files exist. Without the packages, `site` is the repair. */
export const printMissingUnit: Script = sh`(
${exitUnlessRepairable}
[ -x /usr/bin/kubeadm ] && [ -x /usr/bin/kubelet ] || exit 0
missing=$(${listMissingUnitFiles})
[ "$missing" ] || exit 0
for path in $missing; do echo "missing-unit $path"; done
! grep -qse --kubeconfig "/proc/$(systemctl show --value -p MainPID kubelet.service)/cmdline" || echo 'has-kubeconfig yes'
! grep -qsE '^ID(_LIKE)?=.*(debian|ubuntu)' /etc/os-release || echo 'has-apt yes'
)`;

export function parseMissingUnit(report: Report): MissingUnit | undefined {
  const paths = report('missing-unit');
  if (paths.length === 0) return undefined;

  const isRunning = reports(report, 'has-kubeconfig');
  const effect = isRunning ? 'may not work after its next restart' : 'cannot work';
  return {
    message: `${paths.join(' and ')} ${paths.length === 1 ? 'is' : 'are'} missing, so the kubelet ${effect}`,
    fix: `run \`${reinstallCommand(reports(report, 'has-apt') ? 'debian' : 'rhel')}\` on the node, then \`npx konverge site\``,
    isRunning,
  };
}
