import { type AnyResource, absent, type Context, command, KonvergeError, scaledTimeout, sh } from '../../lib/index.ts';
import { poll } from '../../lib/internal.ts';
import { checkKubeletHealth } from '../api/kubectl.ts';
import { withCanary } from '../canary.ts';
import { componentFilesRoot, type FileSet, fileSetResources, findFileDirectories } from '../kubeadm/component-files.ts';
import { auxiliaryStep } from '../one-shot.ts';
import { kubeletConfig } from '../paths.ts';

/** The environment file through which systemd passes kubeadm's flags to the kubelet. */
export const flagsFile = '/var/lib/kubelet/kubeadm-flags.env';

/** Holds the kubelet's flags and configuration from the start of a change until it is healthy. */
const savedFolder = `${componentFilesRoot}/kubelet-before`;

const listDirectories = (text: string): readonly string[] =>
  findFileDirectories(text).map(({ directory }) => directory);

/** A field or flag that changes, or a file whose settings stay. */
export interface SettingChange {
  readonly name: string;
  readonly desired?: unknown;
}

export interface FileChange {
  readonly sets: readonly FileSet[];
  /** The directories on the host, including `savedFolder` if a run was interrupted. */
  readonly present: readonly string[];
  readonly currentFlags: string;
  readonly changes: readonly SettingChange[];
  /** False if a file is missing or cannot be parsed, so that no kubelet could start with the current ones. */
  readonly canRollBack: boolean;
}

type Restart = (files: readonly AnyResource[], gate: AnyResource | false) => Promise<unknown>;

/**
 * Writes the kubelet's files, runs `restart` with them, and removes the previous ones. A change starts on one node. If the
 * kubelet does not become healthy, it gets its previous flags and configuration back, which name the previous files.
 */
export async function withKubeletFiles(
  context: Pick<Context, 'ensure'>,
  change: FileChange,
  restart: Restart,
): Promise<void> {
  const { ensure } = context;
  const { sets, present, changes, canRollBack } = change;
  const wasInterrupted = present.includes(savedFolder);
  const isChanged = wasInterrupted || changes.length > 0;
  const isSaved = wasInterrupted || (isChanged && canRollBack);
  const resources = sets.flatMap(fileSetResources);
  async function apply(): Promise<void> {
    await ensure(isSaved && canRollBack && savedSettings, resources);
    try {
      await restart(
        resources.filter(({ kind }) => kind === 'file'),
        isChanged && keptRunning(),
      );
    } catch (error) {
      const hasNotStarted = error instanceof KonvergeError && startFailures.has(error.code);
      throw isSaved && hasNotStarted ? await rollBack(context, change, error) : error;
    }
  }
  await (isChanged ? withCanary(context, `kubelet ${JSON.stringify(changes)}`, apply) : apply());
  const unused = listDirectories(present.join('\n')).filter(
    (path) => !sets.some(({ directory }) => directory === path),
  );
  await ensure(
    isSaved && droppedSettings,
    unused.map((path) => absent(path, { recursive: true })),
  );
}

/** Returns the error to report. */
async function rollBack(
  { ensure }: Pick<Context, 'ensure'>,
  { sets, currentFlags, changes }: FileChange,
  cause: KonvergeError,
): Promise<KonvergeError> {
  let printed: readonly string[] = [];
  // These steps are temporary, because a saved plan would refuse them as changes.
  const restored = auxiliaryStep('temporary', "restore the kubelet's previous settings", async (host) => {
    printed = (await host.run(restoreSettings)).stdout.toString().trimEnd().split('\n');
  });
  const unused = sets.map(({ directory }) => directory).filter((path) => !currentFlags.includes(path));
  await ensure(
    restored,
    unused.map((path): AnyResource => ({ ...absent(path, { recursive: true }), effect: 'temporary' })),
  );
  const change = changes.length > 0 ? ` after a change of ${changes.map(({ name }) => name).join(', ')}` : '';
  const message = `the kubelet did not become healthy${change}: its previous settings and files were restored. Its last log lines:\n${printed.slice(0, -1).join('\n')}`;
  const fix =
    printed.at(-1) === 'healthy'
      ? 'correct kubeadm.kubelet, kubeadm.kubeletExtraArgs or componentFiles.kubelet, and run again'
      : 'it is not healthy with those either; to find the cause, run `npx konverge status`';
  return new KonvergeError('CommandFailed', message, { fix, cause });
}

const startFailures = new Set(['CommandFailed', 'TimedOut', 'DidNotConverge']);

const isActive = sh`systemctl is-active --quiet kubelet.service`;
const printInvocation = sh`systemctl show --value -p InvocationID kubelet.service`;

/** Fails as soon as the kubelet exits. It answers its health check before it has used all settings, so it must also keep running. */
const checkStart = sh`(
  ${poll(sh`${checkKubeletHealth} || { ${isActive} || exit 1; false; }`, { seconds: 240, every: 0.5 })} &&
    started=$(${printInvocation}) && sleep ${scaledTimeout(5)} && ${isActive} && [ "$(${printInvocation})" = "$started" ]
)`;

const printErrors = sh`journalctl -u kubelet -n 40 -o cat --no-pager | grep -v '^I[0-9]' | tail -n 5`;

function keptRunning(): AnyResource {
  const script = sh`${checkStart} || { ${printErrors} >&2; exit 1; }`;
  return auxiliaryStep('wait', 'the kubelet keeps running', (host) => host.run(script, { what: 'start the kubelet' }));
}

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

/** Prints the last errors of the kubelet that failed, and then whether it is healthy again. */
const restoreSettings = sh`${printErrors}
cp -p ${savedFiles} /var/lib/kubelet/ && systemctl restart kubelet.service && ${dropSaved} || exit 1
if ${checkStart}; then echo healthy; else echo failing; fi`;

const argsLine = /^KUBELET_KUBEADM_ARGS="([^"]*)"/m;

interface Argument {
  readonly name: string;
  readonly value: string;
  readonly text: string;
}

/** A flag that was added by hand may have a space before its value. */
const listArguments = (text: string): readonly Argument[] =>
  (argsLine.exec(text)?.[1] ?? '')
    .trim()
    .split(/\s(?=-)/)
    .map((argument) => argument.trim())
    .filter((argument) => argument !== '')
    .map((argument) => {
      const [, name = '', value = ''] = /^-*([^=\s]*)[=\s]?(.*)$/s.exec(argument) ?? [];
      return { name, value, text: argument };
    });

interface FlagsFile {
  /** The last value of each flag. */
  readonly values: ReadonlyMap<string, string>;
  /** Whether a line is neither the flags nor a comment. */
  readonly hasOtherLines: boolean;
}

/** Returns undefined if kubeadm-flags.env lacks the line that kubeadm writes. */
export function parseFlagsFile(text: string): FlagsFile | undefined {
  if (!argsLine.test(text)) return undefined;
  const rest = text.replace(argsLine, '#').split('\n');
  return {
    values: new Map(listArguments(text).map(({ name, value }) => [name, value])),
    hasOtherLines: rest.some((line) => /^\s*[^\s#;]/.test(line)),
  };
}

/**
 * Sets flags in kubeadm-flags.env, such as `KUBELET_KUBEADM_ARGS="--node-ip=10.0.0.11 --v=4"`, and removes the undefined
 * ones. It keeps all others, apart from those that name a file which konverge wrote earlier. Returns `text` unchanged if it
 * already has them.
 */
export function withFlags(text: string, flags: Readonly<Record<string, string | undefined>>): string {
  const current = listArguments(text);
  const format = (name: string): readonly string[] => (flags[name] === undefined ? [] : [`--${name}=${flags[name]}`]);
  const kept = current.flatMap(({ name, text: argument }, i) => {
    if (!Object.hasOwn(flags, name)) return findFileDirectories(argument).length > 0 ? [] : argument;
    return current.findIndex((other) => other.name === name) === i ? format(name) : [];
  });
  const added = Object.keys(flags).filter((name) => !current.some((other) => other.name === name));
  const args = [...kept, ...added.flatMap(format)].join(' ');
  if (args === current.map((argument) => argument.text).join(' ')) return text;
  const line = `KUBELET_KUBEADM_ARGS="${args}"`;
  return argsLine.test(text) ? text.replace(argsLine, () => line) : `${line}\n`;
}

/** Returns the value of a flag in kubeadm-flags.env, or undefined if it is not set. */
export const readFlag = (text: string, name: string): string | undefined =>
  text
    .split(/[\s"]/)
    .findLast((arg) => arg.startsWith(`--${name}=`))
    ?.slice(name.length + 3);
