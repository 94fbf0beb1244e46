// Gives a key that has left the settings its earlier value in the running kernel.

import { kubeletSysctls } from '../../kube/host/kubelet-sysctls.ts';
import { type AnyResource, type Context, command, KonvergeError, type Probe, sh } from '../../lib/index.ts';
import {
  type FileSetting,
  named,
  type RecordEntry,
  sameSysctl,
  sysctlKey,
  sysctlPath,
  undoRecord,
  withoutEntries,
} from '../../lib/internal.ts';
import type { SysctlEnvironment } from './overrides.ts';
import { forwarding } from './vars.ts';

/** The type of an entry for a key that konverge has set. */
const setType = 'sysctl';
/** The type of an entry for a value that could not be restored. Its name is `KEY BOOT-ID VALUE`. */
const keptType = 'kept-sysctl';

const bootId = 'kernel.random.boot_id';

/** Writing these resets other keys, or undoes what kube-proxy, the network plugin or another runtime has set since. */
const unsafeToRestore =
  /^vm\.(?:dirty|overcommit)_.*(?:bytes|ratio)$|\.(?:ip_forward|forwarding|route_localnet|rp_filter)$|^net\.(?:bridge|netfilter|ipv4\.vs)\./;

type Values = ReadonlyMap<string, string>;

const valuesProbe = (keys: readonly string[]): Probe<Values> => ({
  script: named('sysctl-values', sh`cd /proc/sys && grep -s '' /dev/null ${keys.map(sysctlPath)}; :`),
  parse: (out) =>
    new Map(
      [...out.toString().matchAll(/^([^:\n]+):(.*)$/gm)].map(([, path = '', text = '']) => [sysctlKey(path), text]),
    ),
  assumed: new Map(),
});

interface SysctlFile {
  /** The name of the record. */
  readonly name: string;
  readonly path: string;
  readonly keys: readonly string[];
  /** A read that has started, so that it shares its round trip with that of the record. */
  readonly environment: Promise<SysctlEnvironment>;
}

/** Records the values of new keys, calls `write` to apply the file, and then restores the keys that have left it. */
export async function withEarlierValues(context: Context, file: SysctlFile, write: () => Promise<void>): Promise<void> {
  const record = undoRecord(file.name);
  const [recorded, { persisted }] = await Promise.all([record.read(context), file.environment]);
  const before = persisted.filter((setting) => setting.file === file.path).map(({ key }) => key);
  const added = file.keys.filter((key) => !before.includes(key));
  const dropped = [...new Set([...before, ...recorded.map(keyOf)])].filter((key) => !file.keys.includes(key));
  if (added.length + dropped.length === 0) return write();

  const live = await context.read(valuesProbe([bootId, ...added, ...dropped]));
  const keptEntry = (key: string): RecordEntry => ({
    type: keptType,
    name: `${key} ${live.get(bootId)} ${live.get(key)}`,
  });
  const isKept = (key: string): boolean => withoutEntries([keptEntry(key)], recorded).length === 0;
  const entries = [
    ...added.map((key) => ({ type: setType, name: key, earlier: isKept(key) ? undefined : live.get(key) })),
    ...dropped.filter((key) => before.includes(key)).map((key) => ({ type: setType, name: key })),
  ];
  await context.ensure(record.add(entries));
  await write();

  const all = [...recorded, ...withoutEntries(entries, recorded)];
  const undone = all.filter(({ type, name }) => type === setType && dropped.includes(name));
  const kept = new Set(dropped.filter(isKept));
  for (const entry of undone) {
    const target = findTarget(entry, file, persisted);
    if (!(await restore(context, entry.name, live.get(entry.name), target))) kept.add(entry.name);
  }
  for (const key of kept) context.note(describeKept(key, live), { id: 'sysctl-kept' });
  const keptEntries = [...kept].map(keptEntry);
  const ended = withoutEntries(all, keptEntries).filter(({ type }) => type === keptType);
  await context.ensure(record.add(keptEntries), record.drop([...undone, ...ended]));
}

const keyOf = ({ name }: RecordEntry): string => name.replace(/ .*/, '');

const describeKept = (key: string, live: Values): string =>
  `${key} has left the var sysctl, but stays ${live.get(key)}; reboot the host, or run \`sysctl -w ${key}=VALUE\``;

/** Returns the value that the key would have after a boot, if that is known. */
function findTarget(
  { name, earlier }: RecordEntry,
  { path, keys }: SysctlFile,
  persisted: readonly FileSetting[],
): string | undefined {
  const ofKubelet = keys.includes(forwarding) ? kubeletSysctls[name]?.toString() : undefined;
  return ofKubelet ?? persisted.findLast(({ file, key }) => key === name && file !== path)?.value ?? earlier;
}

/** Returns false if the key keeps konverge's value. Some keys, such as kernel.modules_disabled, cannot be set back. */
async function restore(
  { ensure }: Context,
  key: string,
  current: string | undefined,
  target: string | undefined,
): Promise<boolean> {
  if (current === undefined || (target !== undefined && sameSysctl(key, current, target))) return true;
  if (target === undefined || unsafeToRestore.test(key)) return false;
  try {
    await ensure(restoredValue(key, current, target));
    return true;
  } catch (error) {
    if (error instanceof KonvergeError && ['CommandFailed', 'DidNotConverge'].includes(error.code)) return false;
    throw error;
  }
}

function restoredValue(key: string, from: string, to: string): AnyResource {
  const path = `/proc/sys/${sysctlPath(key)}`;
  return command(`restore ${key}`, {
    changes: [{ path: key, from, to }],
    unless: sh`[ "$(cat ${path})" != ${from} ]`,
    run: sh`printf '%s\n' ${to} >${path}`,
  });
}
