// Checks what starts the kubelet. These files belong to the packages or to the operator, so konverge only names them.

import { type Context, type Probe, sh } from '../../lib/index.ts';
import { sections } from '../../lib/internal.ts';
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

const unitProbe: Probe<UnitState> = sections(
  'kubelet-unit',
  {
    missing: sh`${exitUnlessRepairable}
for name in ${programs}; do command -v "$name" >/dev/null || echo "/usr/bin/$name"; done
for name in ${unitFiles}; do
  [ -s ${unitDir}/"$name" ] || [ -s "/lib/systemd/system/$name" ] || [ -s "/etc/systemd/system/$name" ] || echo ${unitDir}/"$name"
done`,
    lines: sh`grep -sH '' /etc/default/kubelet /etc/sysconfig/kubelet ${unitDir}/kubelet.service ${unitDir}/kubelet.service.d/*.conf \
  /etc/systemd/system/kubelet.service /etc/systemd/system/kubelet.service.d/*.conf || :`,
  },
  (output) => ({ missing: output('missing').split('\n').filter(Boolean), flags: parseAddedFlags(output('lines')) }),
);

/** It keeps the installed versions, which can be older than the vars' before an upgrade. */
function reinstallCommand({ facts }: Context): string {
  const install =
    facts.os.family === 'debian'
      ? `apt-get install -y --reinstall --allow-change-held-packages $(dpkg-query -W ${programs.join(' ')} | tr '\\t' =)`
      : `dnf reinstall -y --disableexcludes=all ${programs.join(' ')}`;
  return `${install} && systemctl daemon-reload && systemctl restart kubelet`;
}

/** Names the missing files of Kubernetes' packages, and the kubelet's flags that do not come from the vars. */
export async function noteKubeletUnit(context: Context): Promise<void> {
  // An environment file may have the password of a proxy.
  const { missing, flags } = await context.read({ ...unitProbe, script: { ...unitProbe.script, isSecret: true } });
  for (const path of missing)
    context.note(`${path} is missing; run \`${reinstallCommand(context)}\` on the node, then site`, {
      id: 'kubeadm-drift',
    });
  for (const [path, names] of flags) {
    const undo = path.startsWith(unitDir)
      ? `run \`${reinstallCommand(context)}\``
      : 'delete them there and run `systemctl daemon-reload && systemctl restart kubelet`';
    context.note(
      `${path} gives the kubelet ${names.join(', ')}, which can override the vars; move the flags that you need to kubeadm.kubeletExtraArgs, then ${undo} on the node`,
      { id: 'kubelet-flags-unmanaged' },
    );
  }
}
