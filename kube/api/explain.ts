// Explains a timeout from what the cluster says: each object, its state and its newest warning event.

import { redact } from '../../lib/core/secret.ts';
import { asKonvergeError, type Probe, type Resource, type Script, sh, type Writer } from '../../lib/index.ts';
import { type ApiServer, apiProbe } from './kubectl.ts';
import { conditionField, kindRows, parseRows, type Rows } from './listing.ts';
import { nodeMessageRows } from './nodes.ts';

/** The objects that a wait depends on. */
export interface Subjects {
  /** The namespace of the pods. Without it, the subjects are Nodes. */
  readonly namespace?: string;
  /** The names of pods or workloads. A name also selects the objects that are named after it. Default: all. */
  readonly names?: readonly string[];
}

const podRows = kindRows('Pod', [
  '{.metadata.name}',
  conditionField('Ready'),
  '{.spec.nodeName}',
  '{.status.phase}',
  '{.metadata.deletionTimestamp}',
  '{.status.initContainerStatuses[*].state.waiting.reason} {.status.containerStatuses[*].state.waiting.reason}',
]);
// The message comes last, because it may contain the separator.
const eventRows = kindRows('Event', [
  '{.involvedObject.kind}',
  '{.involvedObject.name}',
  '{.metadata.creationTimestamp} {.lastTimestamp} {.eventTime} {.series.lastObservedTime}',
  '{.reason}: {.message}',
]);

/** Reads one line for each subject that is not Ready, and for each controller that has a warning. It never fails. */
export function explanationProbe(api: ApiServer, subjects: Subjects): Probe<readonly string[]> {
  const probe = subjectStatesProbe(api, subjects);
  return {
    script: probe.script,
    parse: (out) => [...probe.parse(out)].map(([object, state]) => `${object}: ${state}`),
  };
}

/** The same explanations by `KIND NAME`. */
export function subjectStatesProbe(api: ApiServer, subjects: Subjects): Probe<ReadonlyMap<string, string>> {
  // The events of Nodes are in the default namespace.
  const { namespace = 'default' } = subjects;
  const [kind, rows] = subjects.namespace === undefined ? ['nodes', nodeMessageRows] : ['pods', podRows];
  const script = sh`k -n ${namespace} get ${kind} -o ${`jsonpath=${rows}`} &&
  k -n ${namespace} get events --field-selector type=Warning -o ${`jsonpath=${eventRows}`}
exit 0`;
  return apiProbe('explanation', api, script, (text) => describeSubjects(parseRows(Buffer.from(text)), subjects));
}

/** Returns the newest warning of each object, by `KIND NAME`. */
function findNewestWarnings(getRows: Rows): ReadonlyMap<string, string> {
  const events = getRows('Event').map(([kind, name, times = '', ...message]) => ({
    object: `${kind} ${name}`,
    time: Math.max(...times.split(' ').map((time) => Date.parse(time) || 0)),
    text: message.join('|'),
  }));
  return new Map(events.toSorted((a, b) => a.time - b.time).map(({ object, text }) => [object, text]));
}

function describePod([name, , node, phase, deleted, waiting = '']: readonly string[]): readonly [string, string] {
  const reasons = new Set(waiting.split(' ').filter(Boolean));
  const state = deleted ? 'Terminating' : [...reasons].join(', ') || `${phase}, not Ready`;
  return [`Pod ${name}`, `${state} on ${node || 'no host'}`];
}

const maxLines = 10;

function describeSubjects(getRows: Rows, { namespace, names }: Subjects): ReadonlyMap<string, string> {
  const warnings = findNewestWarnings(getRows);
  const pods = getRows('Pod').filter(
    ([, ready, , phase, deleted]) => deleted || (ready !== 'True' && phase !== 'Succeeded'),
  );
  const nodes = getRows('Node').filter(([, ready]) => ready !== 'True');
  // A pod that was never created has left its reason on the controller.
  const controllers = [...warnings.keys()].filter(
    (object) => namespace !== undefined && /^(?:DaemonSet|Deployment|ReplicaSet|StatefulSet) /.test(object),
  );
  const states: readonly (readonly [string, string?])[] = [
    ...controllers.map((object) => [object] as const),
    ...pods.map(describePod),
    ...nodes.map(([name, ready, ...message]) => [`Node ${name}`, `Ready=${ready}, ${message.join('|')}`] as const),
  ];
  const isSubject = (object: string): boolean => names?.some((name) => `${object}-`.includes(` ${name}-`)) ?? true;
  const entries = states
    .filter(([object]) => isSubject(object))
    .slice(0, maxLines)
    .map(([object, state]) => {
      const warning = warnings.has(object) ? `newest warning: ${warnings.get(object)}` : undefined;
      return [object, [state, warning].filter(Boolean).join('; ')] as const;
    });
  return new Map(entries);
}

/** `explanationProbe` for the `apply` of a resource. */
export async function explain(host: Writer, api: ApiServer, subjects: Subjects): Promise<readonly string[]> {
  const probe = explanationProbe(api, subjects);
  return probe.parse((await host.run(probe.script, { what: 'read the warning events' })).stdout);
}

/** Adds the lines of `diagnose`, which gets the wait's last output, to the timeout of a wait. */
const onTimeout = <State>(
  wait: Resource<State>,
  diagnose: (host: Writer, output: string) => Promise<readonly string[]>,
): Resource<State> => ({
  ...wait,
  async apply(host, state, prior) {
    try {
      await wait.apply(host, state, prior);
    } catch (thrown) {
      const error = asKonvergeError(thrown);
      if (error.code !== 'TimedOut') throw thrown;
      const { said = '' } = error.details;
      // The timeout is the error to report, also if the host no longer responds.
      const found = await diagnose(host, said).catch(() => []);
      throw found.length === 0 ? thrown : error.with({ said: [said, ...found].join('\n').trim() });
    }
  },
});

/** Adds the explanation to the timeout of a wait. `findSubjects` gets the wait's last output. */
export const withExplanation = <State>(
  wait: Resource<State>,
  api: ApiServer,
  findSubjects: (output: string) => Subjects | undefined,
): Resource<State> =>
  onTimeout(wait, async (host, output) => {
    const subjects = findSubjects(output);
    return subjects === undefined ? [] : explain(host, api, subjects);
  });

/** Adds the output of `printLogs` to the timeout of a wait, for what the API cannot tell. */
export const withLogs = <State>(wait: Resource<State>, printLogs: Script): Resource<State> =>
  onTimeout(wait, async (host) => {
    const { stdout } = await host.run(
      sh`( ${printLogs}
) 2>/dev/null || :`,
      { what: 'read the logs' },
    );
    return redact(stdout.toString('utf8')).split('\n').filter(Boolean);
  });
