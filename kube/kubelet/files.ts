import { type AnyResource, absent } from '../../lib/index.ts';
import { undoneBy } from '../../lib/internal.ts';
import { type FileSet, fileSetResources, findFileDirectories } from '../kubeadm/component-files.ts';

/** The environment file through which systemd passes kubeadm's flags to the kubelet. */
export const flagsFile = '/var/lib/kubelet/kubeadm-flags.env';

/** Writes the files that the kubelet's flags name. A rollback also removes their new directory. */
export const componentFiles = (set: FileSet): readonly AnyResource[] =>
  fileSetResources(set).map((resource) =>
    resource.kind === 'directory' ? { ...resource, ...undoneBy(() => ({ paths: [set.directory] })) } : resource,
  );

/** Removes those of the directories on the host that belong to none of the sets. */
export const unusedFilesAbsent = (present: readonly string[], sets: readonly FileSet[]): readonly AnyResource[] =>
  findFileDirectories(present.join('\n'))
    .filter(({ directory }) => !sets.some((set) => set.directory === directory))
    .map(({ directory }) => absent(directory, { recursive: true }));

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
