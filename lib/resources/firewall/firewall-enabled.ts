import { badInput, refused } from '../../core/errors.ts';
import { sh } from '../../script/sh.ts';
import type { AnyResource, Change, Reader, Resource } from '../contract.ts';
import { evidenceOf } from '../evidence.ts';
import { onlyRootCanRead } from '../needs-root.ts';
import { loginCheck } from '../rollback/login-check.ts';
import { undoneBy } from '../rollback/undo.ts';
import { withRollback } from '../rollback/with-rollback.ts';
import { unmask } from '../services/unit.ts';
import { kindWithTraits } from '../traits.ts';
import { admitsLogin, allTraffic, type Entry, toEntries } from './effect.ts';
import { type FirewallRuleAbsentOptions, ruleOf } from './firewall-rule.ts';
import { listPolicySteps, listUplinkEntries } from './firewalld-policy.ts';
import type { Step } from './plan.ts';
import { type Action, describeLogin } from './rule.ts';
import {
  ambiguityError,
  checkSelection,
  type FirewallState,
  firewallProbe,
  notInstalledError,
  select,
} from './state.ts';
import { listUnfinished, stepsScript, undoSteps } from './steps.ts';

export interface FirewallEnabledOptions extends Pick<FirewallRuleAbsentOptions, 'firewall' | 'zone'> {
  /** What happens to incoming traffic that no rule matches. `deny`, the default, drops it. */
  readonly incoming?: 'deny' | 'reject' | 'allow';
}

interface Desired extends FirewallEnabledOptions {
  readonly id: string;
  readonly incoming: Action;
}

/**
 * Turns on ufw or firewalld, now and at boot, with a default policy for incoming traffic. The host rolls back unless a
 * new SSH login works, so put the rule for SSH first.
 * @throws BadInput for an invalid option
 * @example
 * ```ts
 * await ensure(firewallRule('22/tcp'), firewallRule('443/tcp'), firewallEnabled());
 * ```
 */
export function firewallEnabled(
  options: FirewallEnabledOptions = {},
): readonly [Resource<FirewallState>, AnyResource, AnyResource] {
  const { incoming = 'deny', firewall, zone } = options;
  if (!['allow', 'deny', 'reject'].includes(incoming))
    throw badInput(`firewallEnabled: unknown policy '${incoming}'`, { fix: "use 'deny', 'reject' or 'allow'" });
  checkSelection('firewallEnabled', firewall, zone);

  const id = zone === undefined ? 'incoming' : `incoming in ${zone}`;
  return withRollback(enabledResource({ ...options, id, incoming }), loginCheck());
}

function enabledResource(desired: Desired): Resource<FirewallState> {
  const { id, incoming, firewall } = desired;
  const probe = firewallProbe();

  return {
    ...kindWithTraits('firewallEnabled', {}),
    id,
    needsRoot: onlyRootCanRead('manage the firewall'),
    probe,
    diff(state): readonly Change[] {
      const steps = listSteps(state, desired);
      if (steps === undefined) return [{ path: `turn on the firewall with default policy ${incoming}` }];
      const conflicts = listConflicts(state, desired);
      const condition = conflicts.length > 0 ? { dependsOn: `an earlier step that stops ${conflicts.join(', ')}` } : {};
      return steps.map(({ what }) => ({ path: what, ...condition }));
    },
    async explain(host, changes, run) {
      if (run?.check !== true) return changes;
      const { stdout } = await host.run(probe.script, { what: 'read the firewall' });
      noteBlockedLogin(host, probe.parse(stdout), desired, run.earlier);
      return changes;
    },
    refuse: (state) => ambiguityError(state, firewall),
    async apply(host, state) {
      const steps = listSteps(state, desired);
      if (steps === undefined) throw notInstalledError(firewall);
      const [conflict] = listConflicts(state, desired);
      if (conflict !== undefined) {
        throw refused(`starting firewalld would stop ${conflict}, which removes the rules of all programs`, {
          fix: `if firewalld is to replace it, first add service('${conflict}', { enabled: false, running: false })`,
        });
      }

      await host.run(stepsScript(select(state, firewall), id, steps), { what: 'turn on the firewall' });
    },
    evidence: evidenceOf([id, incoming]),
    manages: { 'firewall running': 'true', [`firewall ${id}`]: incoming },
    ...undoneBy((state: FirewallState) => {
      const steps = listSteps(state, desired);
      return steps === undefined ? {} : undoSteps(select(state, firewall), steps);
    }),
  };
}

const listConflicts = (state: FirewallState, { firewall }: Desired): readonly string[] =>
  select(state, firewall) === 'firewalld' && state.firewalld?.isActive === false ? (state.conflicts ?? []) : [];

/** With `CleanupOnExit=no`, firewalld leaves its rules when it stops. */
const startFirewalld: Step = {
  what: 'start firewalld',
  script: sh`systemctl start firewalld.service`,
  undo: sh`systemctl stop firewalld.service && { nft delete table inet firewalld 2>/dev/null || :; }`,
};

/** Returns undefined if the firewall is not installed. */
function listSteps(state: FirewallState, { id, incoming, firewall, zone }: Desired): readonly Step[] | undefined {
  const { ufw, firewalld, unitFiles } = state;
  const name = select(state, firewall);
  if (name === 'firewalld' && firewalld !== undefined) {
    const policy = listPolicySteps(firewalld, zone ?? firewalld.defaultZone, incoming);
    return [...policy, ...listBootSteps(name, unitFiles?.[name]), ...(firewalld.isActive ? [] : [startFirewalld])];
  }
  if (name !== 'ufw' || ufw === undefined) return undefined;

  const setPolicy = { what: `set default policy ${incoming}`, script: sh`ufw default ${incoming} incoming` };
  const turnOn = { what: 'turn on ufw', script: sh`ufw --force enable` };
  return [
    ...listUnfinished(state, id),
    ...(ufw.incoming === incoming ? [] : [setPolicy]),
    ...(ufw.isActive && ufw.isEnabled ? [] : [turnOn]),
    ...listBootSteps(name, unitFiles?.[name]),
  ];
}

function listBootSteps(name: string, unitFile = ''): readonly Step[] {
  if (!/^(?:disabled|masked|enabled-runtime)/.test(unitFile)) return [];
  const unit = `${name}.service`;
  const unmasking = { what: `unmask ${unit}`, script: unmask(unit), undo: sh`systemctl mask ${unit}` };
  const enabling = {
    what: `enable ${unit}`,
    script: sh`systemctl enable ${unit}`,
    undo: sh`systemctl disable ${unit}`,
  };
  return unitFile.startsWith('masked') ? [unmasking, enabling] : [enabling];
}

/** The host shows none of the `earlier` changes of a dry run, so their rules are added to its own. */
function noteBlockedLogin(host: Reader, state: FirewallState, desired: Desired, earlier: readonly AnyResource[]): void {
  const { login } = state;
  const entries = listEntriesAfter(state, desired);
  const added = earlier.flatMap((resource) => {
    const rule = ruleOf(resource);
    return rule?.action === 'allow' ? toEntries('', 'allow', rule) : [];
  });
  if (login === undefined || admitsLogin([...added, ...entries], login)) return;

  const fix = `add firewallRule('${login.port}/tcp') before firewallEnabled()`;
  host.note?.(
    `no rule is known to admit ${describeLogin(login)}, so the run may fail and roll back; ${fix}`,
    'firewall-blocks-login',
  );
}

/** A firewall that is not installed yet counts as one without rules. */
function listEntriesAfter(state: FirewallState, { incoming, firewall, zone }: Desired): readonly Entry[] {
  const { ufw, firewalld } = state;
  if (select(state, firewall) === 'firewalld' && firewalld !== undefined)
    return listUplinkEntries(firewalld, zone ?? firewalld.defaultZone, incoming);
  return [...(ufw?.rules ?? []).flatMap(({ entries }) => entries), ...toEntries('', incoming, allTraffic)];
}
