import { type AnyResource, absent, type Context, command, KonvergeError, output, sh } from '../../lib/index.ts';
import { poll } from '../../lib/internal.ts';
import { checkKubeletHealth } from '../api/kubectl.ts';
import { componentFilesRoot, type FileSet, fileSetResources, findFileDirectories } from '../kubeadm/component-files.ts';
import { kubeletConfig } from '../paths.ts';

/** The environment file through which systemd passes kubeadm's flags to the kubelet. */
export const flagsFile = '/var/lib/kubelet/kubeadm-flags.env';

/** Holds the kubelet's flags and configuration from a change of its files until it is healthy. */
const savedFolder = `${componentFilesRoot}/kubelet-before`;

const listDirectories = (text: string): readonly string[] =>
  findFileDirectories(text).map(({ directory }) => directory);

export interface FileChange {
  readonly sets: readonly FileSet[];
  /** The directories on the host, including `savedFolder` if a run was interrupted. */
  readonly present: readonly string[];
  readonly currentFlags: string;
}

/**
 * Writes the kubelet's files, runs `restart` with them, and removes the previous ones. If the kubelet does not start with
 * changed files, restores its previous flags and configuration, which name the previous files.
 */
export async function withKubeletFiles(
  { ensure }: Pick<Context, 'ensure'>,
  { sets, present, currentFlags }: FileChange,
  restart: (files: readonly AnyResource[], gate: AnyResource | false) => Promise<unknown>,
): Promise<void> {
  const desired = sets.map(({ directory }) => directory);
  const isChanged = present.includes(savedFolder) || listDirectories(currentFlags).join() !== desired.join();
  const resources = sets.flatMap(fileSetResources);
  if (isChanged || resources.length > 0) await ensure(isChanged && savedSettings, resources);
  try {
    await restart(
      resources.filter(({ kind }) => kind === 'file'),
      isChanged && startedKubelet,
    );
  } catch (error) {
    if (!isChanged || !(error instanceof KonvergeError) || !startFailures.has(error.code)) throw error;
    const [{ out: log = '' }] = await ensure(restoredSettings);
    const message = `the kubelet did not become healthy: its previous settings and files were restored. Its last log lines:\n${log}`;
    await ensure(desired.map((path) => !currentFlags.includes(path) && absent(path, { recursive: true })));
    throw new KonvergeError('CommandFailed', message, { fix: 'correct componentFiles.kubelet, and run again' });
  }
  const unused = listDirectories(present.join('\n')).filter((path) => !desired.includes(path));
  const removed = [...unused.map((path) => absent(path, { recursive: true })), ...(isChanged ? [droppedSettings] : [])];
  if (removed.length > 0) await ensure(removed);
}

const startFailures = new Set(['CommandFailed', 'TimedOut', 'DidNotConverge']);

/** Fails as soon as the kubelet has exited, instead of waiting for its health check to time out. */
const startedKubelet: AnyResource = {
  ...command('the kubelet has started', {
    unless: checkKubeletHealth,
    run: poll(sh`${checkKubeletHealth} || { systemctl is-active --quiet kubelet.service || exit 1; false; }`, {
      seconds: 240,
    }),
  }),
  effect: 'wait',
};

const savedFiles = [`${savedFolder}/config.yaml`, `${savedFolder}/kubeadm-flags.env`];

/** The flags are copied last, so they mark a complete copy. */
const savedSettings: AnyResource = {
  ...command("save the kubelet's settings", {
    unless: sh`[ -s ${savedFolder}/kubeadm-flags.env ]`,
    run: sh`mkdir -p ${savedFolder} && cp -p ${kubeletConfig} ${flagsFile} ${savedFolder}/`,
  }),
  effect: 'temporary',
};

const dropSaved = sh`rm -f ${savedFiles} && rmdir ${savedFolder}`;

const droppedSettings: AnyResource = {
  ...command("remove the kubelet's saved settings", { unless: sh`[ ! -d ${savedFolder} ]`, run: dropSaved }),
  effect: 'temporary',
};

/** Returns the last errors of the kubelet that failed. */
const restoredSettings = output("restore the kubelet's previous settings", {
  run: sh`journalctl -u kubelet -n 8 -o cat --no-pager 2>/dev/null
cp -p ${savedFiles} /var/lib/kubelet/ && systemctl restart kubelet.service && ${dropSaved}`,
  parse: (out) => out.trimEnd(),
});

/**
 * Sets flags in kubeadm-flags.env, such as `KUBELET_KUBEADM_ARGS="--node-ip=10.0.0.11 --v=4"`, and keeps all others,
 * apart from those that name a file which konverge wrote earlier. Returns `text` unchanged if it already has them.
 */
export function withFlags(text: string, flags: Readonly<Record<string, string>>): string {
  const [, before = 'KUBELET_KUBEADM_ARGS="', current = '', after = '"\n'] =
    /^(KUBELET_KUBEADM_ARGS=")([^"]*)(".*)$/s.exec(text) ?? [];
  const args = current.split(' ').filter((arg) => arg !== '');
  const argsByName = new Map(args.map((arg) => [arg.split('=', 1)[0], arg]));
  for (const [name, arg] of argsByName) {
    if (findFileDirectories(arg).length > 0 && !Object.hasOwn(flags, name?.slice(2) ?? '')) argsByName.delete(name);
  }
  for (const [name, value] of Object.entries(flags)) argsByName.set(`--${name}`, `--${name}=${value}`);
  const line = [...argsByName.values()].join(' ');
  return line === args.join(' ') ? text : `${before}${line}${after}`;
}

/** Returns the value of a flag in kubeadm-flags.env, or undefined if it is not set. */
export const readFlag = (text: string, name: string): string | undefined =>
  text
    .split(/[\s"]/)
    .findLast((arg) => arg.startsWith(`--${name}=`))
    ?.slice(name.length + 3);
