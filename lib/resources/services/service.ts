import { badInput, type KonvergeError, refused } from '../../core/errors.ts';
import type { AnyResource, Change, PriorChanges, Resource } from '../contract.ts';
import { type Bases, basesOf, owed } from './pending-restart.ts';
import { applyService, type ServiceTodo } from './service-apply.ts';
import { type ServiceState, serviceProbe } from './service-probe.ts';

export interface ServiceOptions {
  /** started at boot; a unit that cannot be enabled (static, generated) counts as enabled */
  readonly enabled?: boolean;
  /** `any` (the default): left as it is, but what runs is still restarted when that is owed */
  readonly running?: boolean | 'any';
  readonly masked?: boolean;
  /** the running process must have been started with these; each needs `evidence` */
  readonly restartOn?: readonly AnyResource[];
  /** the same, where a reload is enough */
  readonly reloadOn?: readonly AnyResource[];
}

/**
 * Afterwards the unit is as said, stays up after its start, and runs with what `restartOn` stands for.
 *
 * Whether a restart is owed is read from the host, so an interrupted run loses nothing: a note says with which digest
 * konverge started this very invocation; without a valid note the file times and this run's changes decide.
 * @throws BadInput on a wish that contradicts itself or on a `restartOn` without evidence
 */
export function service(unit: string, wish: ServiceOptions): Resource<ServiceState> {
  checkWish(unit, wish);
  const restart = basesOf(unit, wish.restartOn);
  const reload = basesOf(unit, wish.reloadOn);
  const hasBases = restart.all.length + reload.all.length > 0;
  const digests = hasBases ? { restart: restart.digest, reload: reload.digest } : undefined;
  const todo = (state: ServiceState, seen: PriorChanges): ServiceTodo => ({
    masked: masking(state, wish),
    enabled: enabling(state, wish),
    running: running(state, wish),
    // What is not up reads everything anew when it starts, whoever starts it.
    owed: isUp(state) && wish.running !== false ? owed(state, restart, reload, seen) : undefined,
  });
  return {
    kind: 'service',
    id: unit,
    probe: serviceProbe(unit, [...restart.paths, ...reload.paths]),
    diff: (state, seen) =>
      inWords(state, todo(state, seen), hiddenBy(unit, state, [...restart.all, ...reload.all], seen)),
    refuse: (state) => keptAtBoot(unit, state, wish),
    apply: (host, state, seen) =>
      applyService(host, { unit, todo: todo(state, seen), state, digests, mustStayUp: wish.running === true }),
  };
}

function checkWish(unit: string, wish: ServiceOptions): void {
  if (!/^[A-Za-z0-9][A-Za-z0-9:_.@\\-]*$/.test(unit))
    throw badInput(`not the name of a systemd unit: ${unit}`, {
      fix: 'write it as in containerd.service',
    });
  if (wish.masked === true && (wish.enabled === true || wish.running === true)) {
    throw badInput(`service ${unit}: a masked unit can be neither enabled nor running`, {
      fix: 'leave masked out, or the other',
    });
  }
}

const isMasked = (state: ServiceState): boolean => state.load === 'masked' || state.file.startsWith('masked');
/** A mask in /run. */
const untilBoot = 'masked-runtime';
const isUp = (state: ServiceState): boolean => state.active === 'active' || state.active === 'reloading';

function masking(state: ServiceState, wish: ServiceOptions): boolean | undefined {
  const wanted = wish.masked ?? (wish.enabled === true || wish.running === true ? false : isMasked(state));
  const isLasting = wish.masked !== true || state.file !== untilBoot;
  return wanted === isMasked(state) && isLasting ? undefined : wanted;
}

// `indirect` and `alias` stay so whatever is enabled; asking again at each run would never end.
const startsAtBoot: ReadonlySet<string> = new Set(['enabled', 'static', 'indirect', 'alias', 'generated', 'transient']);
const canBeDisabled: ReadonlySet<string> = new Set(['enabled', 'enabled-runtime', 'linked', 'linked-runtime']);

/** What systemctl cannot disable: SysV's scripts, and other units that generators make. */
const keptAtBoot = (
  unit: string,
  { madeFrom }: ServiceState,
  { enabled }: ServiceOptions,
): KonvergeError | undefined =>
  enabled !== false || madeFrom === undefined
    ? undefined
    : refused(`${unit} starts at boot by ${madeFrom}, which systemctl cannot disable`, {
        fix: `take it out of ${madeFrom}, or mask it (masked: true)`,
      });

function enabling(state: ServiceState, { enabled }: ServiceOptions): boolean | undefined {
  const asWished = enabled ? startsAtBoot.has(state.file) : !canBeDisabled.has(state.file);
  return asWished ? undefined : enabled;
}

function running(state: ServiceState, { running: wish = 'any' }: ServiceOptions): boolean | undefined {
  if (wish === 'any') return undefined;
  const down = state.active === 'inactive' || state.active === 'failed';
  return (wish ? isUp(state) : down) ? undefined : wish;
}

/**
 * What comes before and brings the unit, or takes its mask off: the links that start it at boot may be there still, and systemd
 * tells of them only then. undefined = it tells now.
 */
function hiddenBy(name: string, state: ServiceState, bases: Bases['all'], seen: PriorChanges): string | undefined {
  // `bad`: the file was deleted, and systemd still has the unit in memory.
  if (state.file !== '' && state.file !== 'bad' && !isMasked(state)) return undefined;
  const unit = bases.find(({ resource }) => resource.kind === 'unit' && seen.changed(resource))?.resource.id;
  if (unit !== undefined) return `unit ${unit}`;
  return isMasked(state) ? undefined : `what brings ${name}`;
}

function inWords(
  state: ServiceState,
  { masked, enabled, running: run, owed: due }: ServiceTodo,
  hidden: string | undefined,
): readonly Change[] {
  const changes: Change[] = [];
  const depends = hidden === undefined ? {} : { dependsOn: hidden };
  if (masked !== undefined) {
    const from = state.file === untilBoot ? 'until the next boot' : masked ? 'no' : 'yes';
    changes.push({ path: 'masked', from, to: masked ? 'yes' : 'no', ...depends });
  }
  if (enabled !== undefined) {
    const from = state.file || 'no such unit';
    changes.push({ path: 'enabled', from, to: enabled ? 'enabled' : 'disabled', ...depends });
  }
  if (run !== undefined) {
    changes.push({ path: 'running', from: describeActive(state), to: run ? 'active' : 'inactive' });
  }
  if (due !== undefined) {
    changes.push({ path: due.how, from: `runs with older ${due.older.join(', ')}`, to: `${due.how}ed` });
  }
  return changes;
}

const describeActive = ({ load, active, sub }: ServiceState): string => {
  if (load === 'not-found') return 'no such unit';
  return active === 'activating' || active === 'deactivating' ? `${active} (${sub})` : active;
};
