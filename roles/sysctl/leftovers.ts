// A key that was removed from the vars keeps its value in the running kernel. This gives it its earlier value back.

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
import { type SysctlEnvironment, sysctlEnvironmentProbe } from './overrides.ts';
import { fileNames } from './paths.ts';
import { forwarding, type SysctlVars } from './vars.ts';

/** The type of an entry for a key that konverge has set. Its name is the key. */
const setType = 'sysctl';
/** The type of an entry for a value that could not be restored. `encodeLeftover` gives its name. */
const leftoverType = 'kept-sysctl';

const bootIdKey = 'kernel.random.boot_id';

/** A value that could not be restored. It is a leftover until it changes or the host boots. */
interface Leftover {
  readonly key: string;
  readonly bootId: string | undefined;
  readonly value: string | undefined;
}

/**
 * Stores a leftover under the name `KEY BOOT-ID VALUE`, in which only the value can contain spaces. A record compares
 * its entries by type and name, so the entry no longer matches after a boot or with another value. Hosts have this format.
 */
const encodeLeftover = ({ key, bootId, value }: Leftover): RecordEntry => ({
  type: leftoverType,
  name: `${key} ${bootId} ${value}`,
});

/** The inverse of `encodeLeftover`. An entry of `setType` gives only its key. */
function decodeLeftover({ name }: RecordEntry): Leftover {
  const [key = '', bootId, ...words] = name.split(' ');
  return { key, bootId, value: words.length === 0 ? undefined : words.join(' ') };
}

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

/** What the host had before the role wrote its file. */
interface EarlierState {
  readonly environment: SysctlEnvironment;
  /** Undefined if the file gains and loses no key, and the record has no removed one. */
  readonly change?: KeyChange;
}

interface KeyChange {
  /** The keys that the file or the record has, but the vars do not. */
  readonly removedKeys: readonly string[];
  /** Those of them that an earlier run could not restore, and whose value is still the same. */
  readonly leftoverKeys: readonly string[];
  /** The kernel's values of the added and the removed keys, and its boot id. */
  readonly live: Values;
  /** The entries of the record, including those of this run. */
  readonly entries: readonly RecordEntry[];
}

const listKeys = ({ settings }: SysctlVars): readonly string[] => Object.keys(settings).map(sysctlKey);

const settingsPath = (vars: SysctlVars): string => `/etc/sysctl.d/${fileNames(vars).settings}`;

const leftoverEntry = (key: string, live: Values): RecordEntry =>
  encodeLeftover({ key, bootId: live.get(bootIdKey), value: live.get(key) });

/** Records the keys that the file is about to gain, with their values, and those that it is about to lose. */
async function recordEarlierValues(context: Context, vars: SysctlVars): Promise<EarlierState> {
  const names = fileNames(vars);
  const record = undoRecord(names.record);
  const [environment, recorded] = await Promise.all([context.read(sysctlEnvironmentProbe()), record.read(context)]);

  const keys = listKeys(vars);
  const path = settingsPath(vars);
  const keysInFile = environment.persisted.filter(({ file }) => file === path).map(({ key }) => key);
  const keysInRecord = recorded.map((entry) => decodeLeftover(entry).key);
  const addedKeys = keys.filter((key) => !keysInFile.includes(key));
  const removedKeys = [...new Set([...keysInFile, ...keysInRecord])].filter((key) => !keys.includes(key));
  if (addedKeys.length + removedKeys.length === 0) return { environment };

  const live = await context.read(valuesProbe([bootIdKey, ...addedKeys, ...removedKeys]));
  const isLeftover = (key: string): boolean => withoutEntries([leftoverEntry(key, live)], recorded).length === 0;

  const newEntries = [
    // A leftover is konverge's own value, so the earlier one is unknown.
    ...addedKeys.map((key) => ({ type: setType, name: key, earlier: isLeftover(key) ? undefined : live.get(key) })),
    ...removedKeys.filter((key) => keysInFile.includes(key)).map((key) => ({ type: setType, name: key })),
  ];
  await context.ensure(record.add(newEntries));

  const entries = [...recorded, ...withoutEntries(newEntries, recorded)];
  return { environment, change: { removedKeys, leftoverKeys: removedKeys.filter(isLeftover), live, entries } };
}

/** Restores the removed keys once the file has been written. Each value that stays is noted and recorded. */
async function restoreRemovedKeys(
  context: Context,
  vars: SysctlVars,
  { environment, change }: EarlierState,
): Promise<void> {
  if (change === undefined) return;
  const { removedKeys, live, entries } = change;

  const removedEntries = entries.filter(({ type, name }) => type === setType && removedKeys.includes(name));
  const leftoverKeys = new Set(change.leftoverKeys);
  for (const entry of removedEntries) {
    const target = findTarget(entry, vars, environment.persisted);
    const isRestored = await restore(context, entry.name, live.get(entry.name), target);
    if (!isRestored) leftoverKeys.add(entry.name);
  }

  for (const key of leftoverKeys) context.note(describeLeftover(key, live), { id: 'sysctl-kept' });

  const record = undoRecord(fileNames(vars).record);
  const leftovers = [...leftoverKeys].map((key) => leftoverEntry(key, live));
  const formerLeftovers = withoutEntries(entries, leftovers).filter(({ type }) => type === leftoverType);
  await context.ensure(record.add(leftovers), record.drop([...removedEntries, ...formerLeftovers]));
}

const describeLeftover = (key: string, live: Values): string =>
  `${key} was removed from the var sysctl, but stays ${live.get(key)}; reboot the host, or run \`sysctl -w ${key}=VALUE\``;

/** Returns the value that the key would have after a boot, if that is known. */
function findTarget(
  { name, earlier }: RecordEntry,
  vars: SysctlVars,
  persisted: readonly FileSetting[],
): string | undefined {
  const path = settingsPath(vars);
  const ofKubelet = listKeys(vars).includes(forwarding) ? kubeletSysctls[name]?.toString() : undefined;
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

interface Change {
  /** Goes after the settings have been written. Returns what else on the host affects them. */
  finish(): Promise<SysctlEnvironment>;
}

/**
 * Goes before the settings are written. With `undoDropped`, it records the kernel's values, and `finish` restores the
 * keys that were removed from the vars. Without it, those keep their values until the next boot.
 */
export async function beginChange(context: Context, vars: SysctlVars): Promise<Change> {
  if (vars.undoDropped === undefined) return { finish: () => context.read(sysctlEnvironmentProbe()) };

  const earlier = await recordEarlierValues(context, vars);
  return {
    async finish() {
      await restoreRemovedKeys(context, vars, earlier);
      return earlier.environment;
    },
  };
}
