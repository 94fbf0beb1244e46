import type { Session } from '../connection/session.ts';
import { asKonvergeError, commandFailed, type KonvergeError, probeFailed } from '../core/errors.ts';
import { redact } from '../core/secret.ts';
import type { AnyResource, Change, CommandResult, Probe } from '../resources/contract.ts';
import { parseOrThrow } from '../resources/parse.ts';
import { suggestFileSystemFix } from '../resources/suggest-fix.ts';

/** Returns the kind and id, as in `file /etc/chrony.conf`. */
export const resourceTitle = ({ kind, id }: Pick<AnyResource, 'kind' | 'id'>): string => `${kind} ${id}`;

/** Lists changes in full, with their values, for an error message. */
export const describeChanges = (changes: readonly Change[]): string =>
  changes
    .map(({ path, from, to }) => {
      if (from !== undefined) return `${path} ${from} → ${to ?? 'absent'}`;
      return to === undefined ? path : `${path} ${to}`;
    })
    .join(', ');

/** Runs one probe in one round trip. @throws ProbeFailed */
export async function runProbe<State>(session: Session, probe: Probe<State>): Promise<State> {
  const [result] = await session.run([probe.script], { repeatable: true });
  return parseProbeResult(probe, result, 'read');
}

/** Parses the state of each resource from the result of its probe. @throws ProbeFailed */
export function parseStates(resources: readonly AnyResource[], results: readonly CommandResult[]): unknown[] {
  return resources.map((resource, i) => {
    try {
      return parseProbeResult(resource.probe, results[i], resourceTitle(resource));
    } catch (error) {
      throw asKonvergeError(error).at({ resource: resourceTitle(resource) });
    }
  });
}

/** @throws ProbeFailed if the probe failed or its output cannot be parsed */
export function parseProbeResult<State>(probe: Probe<State>, result: CommandResult | undefined, title: string): State {
  if (result === undefined) throw probeFailed(`${title}: the probe returned no result`);
  const { code, stdout, stderr } = result;
  const ran = probe.script.text;
  const parseError = (cause: unknown): KonvergeError =>
    probeFailed(`cannot parse the probe output (${stdout.length} bytes)`, {
      cause,
      ran,
      fix: 'run the command on the host and check its output: an alias, a wrapper or a broken binary may be altering it',
    });
  if (code === 0) return parseOrThrow(() => probe.parse(stdout), parseError);
  const output = stderr.toString('utf8').trim() || stdout.toString('utf8').trim();
  throw probeFailed(`cannot read the current state (exit ${code})`, {
    ran,
    said: output,
    fix: suggestScriptFix(code, output),
  });
}

/** Joins stderr and stdout. stderr comes first because it usually holds the reason for a failure. */
export const combinedOutput = ({ stderr, stdout }: CommandResult): string =>
  [stderr, stdout]
    .map((buffer) => buffer.toString('utf8').trim())
    .filter((text) => text !== '')
    .join('\n');

/** @throws CommandFailed with the script and its output, unless the exit code is one of `okCodes` */
export function assertExitCode(result: CommandResult, okCodes: readonly number[], command: string, ran: string): void {
  if (okCodes.includes(result.code)) return;
  const output = combinedOutput(result);
  throw commandFailed(`${command} failed (exit ${result.code}, ${(result.ms / 1000).toFixed(1)} s)`, {
    command,
    ran,
    said: output,
    fix: suggestScriptFix(result.code, output),
  });
}

/** Suggests a fix for a failed script from its exit code and output. */
export function suggestScriptFix(code: number, rawOutput: string): string {
  // A fix may quote a word of the output, and part of a secret would not be masked later.
  const output = redact(rawOutput);
  if (output === '')
    return 'the command printed no output: run it on the host to find the cause (--verbose shows the full command)';
  return (
    preflightFixes(output) ??
    suggestFileSystemFix(output) ??
    (code === 127 ? missingProgram(output) : undefined) ??
    'correct the error in the output, then run again; completed steps are not repeated'
  );
}

function missingProgram(output: string): string | undefined {
  const program = /: ([^\s:]+): (?:command )?not found$/m.exec(output)?.[1];
  return program === undefined ? undefined : `install ${program} on the host, or add its directory to root's PATH`;
}

/** Returns one line per failed kubeadm preflight check. Checks with the same fix share a line. */
function preflightFixes(output: string): string | undefined {
  if (!output.includes('[preflight]')) return undefined;
  const checks = [...output.matchAll(/^[ \t]*\[ERROR ([^\]\n]+)\]: /gm)].map(([, check = '']) => check);
  return checks.length === 0 ? undefined : [...new Set(checks.map(checkFix))].join('\n');
}

function checkFix(check: string): string {
  const entry = checkFixes.find(([pattern]) => pattern.test(check));
  return entry === undefined
    ? `correct the problem that ${check} reports; if it does not apply to this host, add ${check} to kubeadm.ignorePreflightErrors`
    : check.replace(...entry);
}

const sysctlFix = (name: string): string =>
  `run \`npx konverge site --tags sysctl\`; if ${name} is still not 1, set it to 1 under \`sysctl\` in group_vars`;

/** Fixes by kubeadm check name (cmd/kubeadm/app/preflight/checks.go). Each pattern matches the whole name. */
const checkFixes: readonly (readonly [RegExp, string])[] = [
  [/^FileContent--proc-sys-net-ipv4-ip_forward$/, sysctlFix('net.ipv4.ip_forward')],
  [/^FileContent--proc-sys-net-ipv6-conf-default-forwarding$/, sysctlFix('net.ipv6.conf.default.forwarding')],
  [
    /^FileContent--proc-sys-net-bridge-(bridge-nf-call-ip6?tables)$/,
    'load the kernel module br_netfilter and set net.bridge.$1 to 1: `npx konverge site --tags sysctl`',
  ],
  [/^NumCPU$/, 'give the host at least 2 CPUs; for a test cluster, add NumCPU to kubeadm.ignorePreflightErrors'],
  [/^Mem$/, 'give the host at least 1700 MB of RAM; for a test cluster, add Mem to kubeadm.ignorePreflightErrors'],
  [/^Swap$/, 'turn swap off: `npx konverge site --tags swap`'],
  [/^Port-(\d+)$/, "stop the program that listens on port $1; `ss -ltnp 'sport = :$1'` on the host names it"],
  [
    /^(FileAvailable|DirAvailable)-.*$/,
    'the host has files of an earlier cluster: if that cluster is no longer needed, `npx konverge reset --limit HOST` deletes them and its etcd data',
  ],
  [/^FileExisting-(.+)$/, 'install $1 on the host'],
  [
    /^(CRI|ContainerRuntimeVersion)$/,
    'check containerd on the host (`journalctl -u containerd`); `npx konverge site --tags containerd` configures and starts it',
  ],
  [
    /^ImagePull$/,
    'check that the host can reach the image registry (DNS, proxy, firewall), or set `mirror` in group_vars',
  ],
  [/^KubeletVersion$/, 'install the kubelet of versions.kubernetes: `npx konverge site --tags kube-packages`'],
  [
    /^SystemVerification$/,
    'boot a kernel with the version, options and cgroups that kubeadm names; in a container, add SystemVerification to kubeadm.ignorePreflightErrors',
  ],
  [/^ExternalEtcd.*$/, 'check that etcd is healthy and reachable from this host: `npx konverge status`'],
  [/^CreateJob$/, 'the cluster could not run a test pod: `npx konverge status` shows which nodes are not ready'],
];
