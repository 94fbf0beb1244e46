import { badInput } from '../../core/errors.ts';
import { groupBy } from '../../core/objects.ts';
import { formerOnChangeProbe } from '../../migrations/former-probes.ts';
import { formerly } from '../../migrations/handler-keys.ts';
import { lines, type Script, sh } from '../../script/sh.ts';
import { rootStateDir, statePath, statePaths } from '../../script/state-dir.ts';
import { stopOnFailure } from '../../script/stop-on-failure.ts';
import type { AnyResource, Ensurable, PriorChanges, Probe, Resource, WriteOptions } from '../contract.ts';
import { listResources } from '../ensurable.ts';
import { execution } from '../exec-options.ts';
import { toActAs } from '../needs-root.ts';
import { type AttemptOptions, withAttempts } from '../run-options.ts';
import { kindWithTraits } from '../traits.ts';
import {
  hasFreeId,
  listStamps,
  pendingMark,
  printPendingMarks,
  type Stamp,
  shortHash,
  stampKey,
  stampPathOfKey,
} from './watch.ts';

export interface OnChangeOptions extends AttemptOptions {
  /** The resources to react to. Pass them to `ensure` before the handler. */
  readonly of: readonly Ensurable[];
  /** A command for the host, or a function that runs on the controller. The other options apply only to a command. */
  readonly run: Script | (() => Promise<unknown>);
}

/** A stamp and the version that the handler last ran for. Empty strings if missing. */
interface Entry {
  readonly stamp: string;
  readonly handled: string;
}

export interface OnChangeState {
  /** One for each stamp of each watched resource. */
  readonly entries: readonly Entry[];
  /** The pending marks of all roles that have a handler with this name. */
  readonly marks: readonly string[];
}

const recordDir = `${rootStateDir}/handlers`;

/**
 * Runs a command once after any of the resources has changed. It stays pending on the host until it has succeeded, so
 * neither an interrupted run nor its own failure loses it.
 * @throws BadInput for invalid options
 * @example
 * ```ts
 * const aliases = file('/etc/aliases', { content: 'root: ops@example.com\n' });
 * await ensure(aliases, onChange('newaliases', { of: [aliases], run: sh`newaliases` }));
 * ```
 */
export function onChange(name: string, options: OnChangeOptions): Resource<OnChangeState> {
  const { of, run, okCodes } = options;
  if (!Array.isArray(of) || (typeof run !== 'function' && typeof run?.text !== 'string')) {
    throw badInput(`onChange ${name}: \`of\` must be a list of resources, and \`run\` a script or a function`, {
      fix: 'write onChange(name, { of: [resource], run: sh`command` })',
    });
  }

  const watched = listResources(of);
  const exec = execution(`onChange ${name}`, options);
  const attempt = withAttempts(`onChange ${name}`, options);
  const handler = { ...kindWithTraits('onChange', { isHandler: true }), id: name };
  const sources = watched.flatMap((resource) =>
    listStamps(resource, handler).map((stamp) => ({
      ...stamp,
      resource,
      recordPath: `${recordDir}/${shortHash(name, stamp.key)}`,
    })),
  );
  const markedKeys = watched.filter(hasFreeId).map((resource) => stampKey(resource, handler));

  const self: Resource<OnChangeState> = {
    ...handler,
    needsRoot: () => toActAs(typeof run === 'function' ? undefined : options.user),
    probe: { ...stateProbe(sources, markedKeys), ...formerly(formerOnChangeProbe(name, watched)) },
    diff({ entries, marks }, prior) {
      const positions = groupBy([...sources.keys()], (i) => sources[i]?.resource);
      const entriesOf = (resource: AnyResource): readonly Entry[] =>
        (positions.get(resource) ?? []).map((i) => entries[i] ?? never);
      const isMarked = (resource: AnyResource): boolean =>
        marks.length > 0 && marks.includes(pendingMark(stampKey(resource, handler), prior.role ?? ''));
      const causes = watched.filter(
        (resource) => isMarked(resource) || isPending(resource, entriesOf(resource), prior, self),
      );
      return causes.length === 0 ? [] : [{ path: `run after a change of ${causes.map(({ id }) => id).join(', ')}` }];
    },
    async apply(host, { entries }, { role = '' }) {
      const marks = markedKeys.map((key) => stampPathOfKey(pendingMark(key, role)));
      const record = lines(
        sh`mkdir -p ${statePath(recordDir)} || exit`,
        ...sources.flatMap(({ resource, recordPath, isOptional }, i) => {
          const entry = entries[i] ?? never;
          if (isOptional && entry.stamp === '') return [];
          return [sh`echo ${version(resource, entry)} >${statePath(recordPath)} || exit`];
        }),
        ...(marks.length === 0 ? [] : [sh`rm -f ${statePaths(marks)} || exit`]),
      );

      const runOptions: WriteOptions = { what: name, runsOnce: true };
      if (typeof run === 'function') {
        await run();
        await host.run(record, runOptions);
      } else {
        const command = exec.command(stopOnFailure(`onChange ${name}`, run, options));
        await attempt(host, runAndRecord(command, record, okCodes), { ...runOptions, ...exec.input });
      }
    },
    watches: watched.map((resource) => ({ resource, stamp: true, backup: false, isPerRole: true })),
  };
  return self;
}

/** One script, so that the record is also written if the controller is killed during the command. */
const runAndRecord = (command: Script, record: Script, okCodes: readonly number[] = [0]): Script => sh`(
${command}
)
code=$?
case ${` ${okCodes.join(' ')} `} in *" $code "*) ;; *) exit "$code" ;; esac
${record}
exit "$code"`;

interface Source extends Stamp {
  readonly recordPath: string;
}

const stateProbe = (sources: readonly Source[], markedKeys: readonly string[]): Probe<OnChangeState> => ({
  script: lines(
    readLines(sources.flatMap(({ key, recordPath }) => [stampPathOfKey(key), recordPath])),
    printPendingMarks(markedKeys),
  ),
  parse(out) {
    const values = out.toString().split('\n');
    const entries = sources.map(({ isOptional }, i) => {
      const [stamp = '', handled = ''] = values.slice(2 * i, 2 * i + 2);
      return isOptional && stamp === '' ? never : { stamp, handled };
    });
    return { entries, marks: values.slice(2 * sources.length).filter(Boolean) };
  },
});

const never: Entry = { stamp: '', handled: '' };

const readLines = (paths: readonly string[]): Script => sh`for path in ${statePaths(paths)}; do
  value=
  if [ -f "$path" ]; then read -r value <"$path"; fi
  echo "$value"
done`;

/** A resource has no stamp if it never changed, or if the engine could not know of the handler when it did. */
const version = ({ evidence }: AnyResource, { stamp }: Entry): string => stamp || shortHash(evidence?.digest ?? '');

function isPending(
  resource: AnyResource,
  entries: readonly Entry[],
  prior: PriorChanges,
  handler: AnyResource,
): boolean {
  const isUnstamped = entries.every(({ stamp }) => stamp === '');
  if (prior.changed(resource) && (prior.check === true || (isUnstamped && !prior.changed(handler)))) return true;
  return entries.some(
    (entry) => (entry.stamp !== '' || entry.handled !== '') && entry.handled !== version(resource, entry),
  );
}
