// Removes the registries and passwords that were removed from the vars.

import { configPath } from '../../kube/containerd/directories.ts';
import { type UndoDropped, undoesUnrecorded, unrecordedFix, unrecordedNoteId } from '../../kube/host/leftovers.ts';
import { type AnyResource, type Context, command, type Probe, type Resource, sh } from '../../lib/index.ts';
import { named, type RecordEntry, undoRecord, withoutEntries, withQuery } from '../../lib/internal.ts';
import { registryFolder } from './config.ts';
import { removeRegistryFile } from './hosts-toml.ts';
import type { ContainerdVars } from './vars.ts';

const record = undoRecord('containerd');
const header = '# Kept by konverge;';

const toEntries = (files: readonly AnyResource[]): readonly RecordEntry[] =>
  files.map(({ id }) => ({ type: 'file', name: id }));

const recordedRegistries = (files: readonly AnyResource[]): AnyResource => record.add(toEntries(files));

/** Lists the hosts.toml files that start with konverge's header. A link is somebody's alias for another registry. */
const registryFilesProbe: Probe<readonly string[]> = withQuery(
  { kind: 'fixed', output: '' },
  {
    script: named(
      'registry-files',
      sh`for path in ${registryFolder}/*/hosts.toml; do
  if [ -f "$path" ] && [ ! -h "$path" ] && [ ! -h "\${path%/*}" ] && read -r line <"$path"; then
    case $line in ${header}*) printf '%s\n' "$path" ;; esac
  fi
done`,
    ),
    parse: (out: Buffer) => out.toString().split('\n').filter(Boolean),
    assumed: [],
  },
);

/** containerd reads these files at each pull, so it needs no restart. */
async function removeLeftoverRegistries(
  context: Context,
  files: readonly AnyResource[],
  scope: UndoDropped,
): Promise<void> {
  const [recorded, present] = await Promise.all([record.read(context), context.read(registryFilesProbe)]);
  const leftoverEntries = withoutEntries(recorded, toEntries(files));
  const leftoverPaths = present.filter((path) => !files.some(({ id }) => id === path));
  const removable = leftoverPaths.filter(
    (path) => undoesUnrecorded(context, scope) || leftoverEntries.some(({ name }) => name === path),
  );

  for (const path of leftoverPaths.filter((each) => !removable.includes(each))) {
    context.note(`containerd still uses ${path}, but containerd.registries does not list it; ${unrecordedFix}`, {
      id: unrecordedNoteId,
    });
  }

  if (removable.length + leftoverEntries.length > 0)
    await context.ensure(removable.map(registryAbsent), record.drop(leftoverEntries));
}

const registryAbsent = (path: string): AnyResource =>
  command(`remove ${path}`, { unless: sh`[ ! -e ${path} ]`, run: removeRegistryFile(path) });

/** Before containerd 2.1, config.toml has the logins. Its backups must not keep a password that was removed from the vars. */
const withoutPasswordsInBackups = <State, Out>(config: Resource<State, Out>): Resource<State, Out> => ({
  ...config,
  async apply(host, state, prior) {
    const out = await config.apply(host, state, prior);
    const script = sh`for path in ${configPath}.*Z~; do
  if grep -qs ${`^${header}`} "$path" && grep -q '^password = ' "$path"; then
    text=$(sed 's/^password = .*/password = ""/' "$path") && printf '%s\n' "$text" >"$path" || exit
  fi
done`;
    await host.run(script, { what: 'remove passwords from the backups of config.toml' });
    return out;
  },
});

/** What the role does about the registries and passwords that were removed from the vars. */
interface Leftovers {
  /** Records the hosts.toml files, and goes before them. */
  readonly record: readonly AnyResource[];
  /** Returns config.toml's resource, which also removes the passwords from its backups. */
  withoutPasswordsInBackups(config: AnyResource): AnyResource;
  /** Removes the hosts.toml files of other registries. */
  remove(context: Context): Promise<void>;
}

/** Without `undoDropped`, leftovers stay on the host, and nothing is recorded. */
export function trackLeftovers({ undoDropped }: ContainerdVars, hostsFiles: readonly AnyResource[]): Leftovers {
  if (undoDropped === undefined)
    return { record: [], withoutPasswordsInBackups: (config) => config, remove: () => Promise.resolve() };

  return {
    record: [recordedRegistries(hostsFiles)],
    withoutPasswordsInBackups,
    remove: (context) => removeLeftoverRegistries(context, hostsFiles, undoDropped),
  };
}
