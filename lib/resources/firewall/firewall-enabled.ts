import { badInput, type KonvergeError, refused } from '../../core/errors.ts';
import { poll } from '../../script/poll.ts';
import { sh } from '../../script/sh.ts';
import type { AnyResource, Change, Resource } from '../contract.ts';
import { evidenceOf } from '../evidence.ts';
import { onlyRootCanRead } from '../needs-root.ts';
import { loginCheck } from '../rollback/login-check.ts';
import { undoneBy } from '../rollback/undo.ts';
import { withRollback } from '../rollback/with-rollback.ts';
import { unmask } from '../services/unit.ts';
import { kindWithTraits } from '../traits.ts';
import type { Desired } from './desired-policy.ts';
import type { FirewallRuleAbsentOptions } from './firewall-rule.ts';
import { forwardedBy, listPolicySteps, zoneOf } from './firewalld-policy.ts';
import { checkForwarding, listBootDifferences } from './forwarding.ts';
import type { Step } from './plan.ts';
import { predictCuts } from './policy-notes.ts';
import {
  ambiguityError,
  checkSelection,
  type FirewallState,
  firewallProbe,
  notInstalledError,
  select,
} from './state.ts';
import { listUnfinished, stepsScript, undoSteps } from './steps.ts';
import { listUfwSteps } from './ufw-policy.ts';

export interface FirewallEnabledOptions extends Pick<FirewallRuleAbsentOptions, 'firewall' | 'zone'> {
  /** What happens to incoming traffic that no rule matches. `deny`, the default, drops it. */
  readonly incoming?: 'deny' | 'reject' | 'allow';
  /**
   * What happens to traffic that the host forwards, as for containers, VMs or a VPN, if no rule matches. Without it, a
   * change that would block such traffic is refused.
   */
  readonly forwarded?: 'allow' | 'deny';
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
  const { incoming = 'deny', forwarded, firewall, zone } = options;
  if (!['allow', 'deny', 'reject'].includes(incoming))
    throw badInput(`firewallEnabled: unknown policy '${incoming}'`, { fix: "use 'deny', 'reject' or 'allow'" });
  if (forwarded !== undefined && !['allow', 'deny'].includes(forwarded))
    throw badInput(`firewallEnabled: forwarded is '${forwarded}'`, { fix: "use 'allow' or 'deny'" });
  checkSelection('firewallEnabled', firewall, zone);

  const id = zone === undefined ? 'incoming' : `incoming in ${zone}`;
  return withRollback(enabledResource({ ...options, id, incoming }), loginCheck());
}

function enabledResource(desired: Desired): Resource<FirewallState> {
  const { id, incoming, forwarded, firewall } = desired;
  const probe = firewallProbe((state) =>
    listSteps(state, desired)?.length === 0 ? listBootDifferences(state, desired) : [],
  );

  return {
    ...kindWithTraits('firewallEnabled', {}),
    id,
    needsRoot: onlyRootCanRead('manage the firewall'),
    probe: {
      ...probe,
      notifies: (state) => listSteps(state, desired)?.some(({ isRepair }) => isRepair !== true) ?? true,
    },
    diff(state): readonly Change[] {
      const steps = listSteps(state, desired);
      if (steps === undefined) return [{ path: `turn on the firewall with default policy ${incoming}` }];
      const conflicts = listConflicts(state, desired);
      const condition = conflicts.length > 0 ? { dependsOn: `an earlier step that stops ${conflicts.join(', ')}` } : {};
      return steps.map(({ what, isDetail }) => ({ path: what, ...(isDetail && { isDetail }), ...condition }));
    },
    async explain(host, changes, run) {
      if (run?.check !== true) return changes;
      const { stdout } = await host.run(probe.script, { what: 'read the firewall' });
      await predictCuts(host, probe.parse(stdout), desired, run.earlier);
      return changes;
    },
    refuse: (state) => ambiguityError(state, firewall) ?? reloadError(state, desired),
    async apply(host, state) {
      const steps = listSteps(state, desired);
      if (steps === undefined) throw notInstalledError(firewall);
      const [conflict] = listConflicts(state, desired);
      if (conflict !== undefined) {
        throw refused(`starting firewalld would stop ${conflict}, which removes the rules of all programs`, {
          fix: `if firewalld is to replace it, first add service('${conflict}', { enabled: false, running: false })`,
        });
      }

      checkForwarding(host, state, desired);
      await host.run(stepsScript(select(state, firewall), id, steps), { what: 'turn on the firewall' });
    },
    evidence: evidenceOf([id, incoming, ...(forwarded === undefined ? [] : [forwarded])]),
    manages: {
      'firewall running': 'true',
      [`firewall ${id}`]: incoming,
      ...(forwarded && { [`firewall ${id.replace('incoming', 'forwarded')}`]: forwarded }),
    },
    ...undoneBy((state: FirewallState) => {
      const steps = listSteps(state, desired);
      return steps === undefined ? {} : undoSteps(select(state, firewall), steps);
    }),
  };
}

const listConflicts = (state: FirewallState, { firewall }: Desired): readonly string[] =>
  select(state, firewall) === 'firewalld' && state.firewalld?.isActive === false ? (state.conflicts ?? []) : [];

/** A running firewalld changes a zone's target only with a reload, which drops its runtime rules. */
function reloadError(state: FirewallState, { forwarded, firewall, zone }: Desired): KonvergeError | undefined {
  const { firewalld } = state;
  if (forwarded === undefined || select(state, firewall) !== 'firewalld' || firewalld?.isActive !== true)
    return undefined;
  const { name, targetName } = zoneOf(firewalld, 'runtime', zone ?? firewalld.defaultZone);
  if (forwardedBy(targetName) === forwarded) return undefined;

  return refused(
    `firewalld cannot ${forwarded} the forwarded traffic of zone ${name} while it runs with the target ${targetName}`,
    {
      fix: 'run `systemctl stop firewalld` on the host, which drops its runtime rules, and repeat this run; or leave out `forwarded`',
    },
  );
}

/** From version 2.4.1, the unit is active before the daemon answers. */
const waitForFirewalld = poll(sh`firewall-cmd --state >/dev/null 2>&1`, { seconds: 30 });

/** With `CleanupOnExit=no`, firewalld leaves its rules when it stops. */
const startFirewalld: Step = {
  what: 'start firewalld',
  script: sh`systemctl start firewalld.service && { ${waitForFirewalld} || firewall-cmd --state; }`,
  undo: sh`systemctl stop firewalld.service && { nft delete table inet firewalld 2>/dev/null || :; }`,
};

/** `ufw enable` loads the rules without the unit, and a handler restarts only a unit that is active. */
const startUfwUnit: Step = {
  what: 'start ufw.service',
  script: sh`systemctl start ufw.service`,
  undo: sh`systemctl stop ufw.service`,
  isDetail: true,
  isRepair: true,
};

/** Returns undefined if the firewall is not installed. */
function listSteps(state: FirewallState, desired: Desired): readonly Step[] | undefined {
  const { id, firewall, zone } = desired;
  const { ufw, ufwPolicies, firewalld, unitFiles } = state;
  const name = select(state, firewall);
  if (name === 'firewalld' && firewalld !== undefined) {
    const policy = listPolicySteps(firewalld, zone ?? firewalld.defaultZone, desired);
    return [...policy, ...listBootSteps(name, unitFiles?.[name]), ...(firewalld.isActive ? [] : [startFirewalld])];
  }
  if (name !== 'ufw' || ufw === undefined) return undefined;

  const steps = [
    ...listUnfinished(state, id),
    ...listUfwSteps(ufw, ufwPolicies, desired),
    ...listBootSteps(name, unitFiles?.[name]),
  ];
  return ufwPolicies?.isUnitInactive === true ? [...steps, startUfwUnit] : steps;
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
