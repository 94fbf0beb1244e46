// ufw's default policies: those in its settings, which apply at boot, and those that the kernel has now.

import { type Script, sh } from '../../script/sh.ts';
import type { Step } from './plan.ts';
import type { Action, Forwarded, Policy } from './rule.ts';

/** Prints nothing if ufw is not installed. Its chains `ufw-skip-to-policy-*` have the policies that it has loaded. */
export const ufwPoliciesProbe: Script = sh`if command -v ufw >/dev/null; then
  systemctl show -p LoadState,ActiveState ufw.service 2>/dev/null
  grep -hs '^DEFAULT_FORWARD_POLICY=' /etc/default/ufw
  for chain in INPUT FORWARD ufw-skip-to-policy-input ufw-skip-to-policy-forward; do
    iptables -w -S "$chain"
  done 2>/dev/null | grep -e '^-P ' -e '^-A ufw-skip-' || :
fi`;

export interface UfwPolicies {
  /** The setting for forwarded traffic. */
  readonly forwarded: Forwarded;
  /** What the kernel does now, also while ufw is inactive. Undefined if iptables does not say. */
  readonly loadedIncoming: Action | undefined;
  readonly loadedForwarded: Forwarded | undefined;
  /** False without systemd. */
  readonly isUnitInactive: boolean;
}

const actions: Readonly<Record<string, Action>> = { ACCEPT: 'allow', DROP: 'deny', REJECT: 'reject' };

/** Reads the iptables target that the pattern captures. */
const parsePolicy = (output: string, pattern: RegExp): Action | undefined =>
  actions[pattern.exec(output)?.[1]?.toUpperCase() ?? ''];

/** Returns a setting of ufw's files in upper case. For ufw, the last line with that name counts. */
export const parseSetting = (output: string, name: string): string | undefined =>
  [...output.matchAll(new RegExp(`^${name}=["']?(\\w+)`, 'gm'))].at(-1)?.[1]?.toUpperCase();

export const parseDefaultPolicy = (output: string, chain: 'INPUT' | 'FORWARD'): Action | undefined =>
  actions[parseSetting(output, `DEFAULT_${chain}_POLICY`) ?? ''];

const toForwarded = (action: Action | undefined): Forwarded => (action === 'allow' ? 'allow' : 'deny');

export function parseUfwPolicies(output: string): UfwPolicies {
  // ufw rejects and accepts with rules of its own, so those also hold if Docker has set the chain's policy to DROP.
  const loaded = (chain: string): Action | undefined => {
    const builtIn = parsePolicy(output, new RegExp(`^-P ${chain} (\\w+)`, 'im'));
    const own = parsePolicy(output, new RegExp(`^-A ufw-skip-to-policy-${chain} -j (\\w+)`, 'm'));
    return builtIn === 'allow' && own !== 'reject' ? builtIn : (own ?? builtIn);
  };
  const loadedForwarded = loaded('forward');

  return {
    forwarded: toForwarded(parseDefaultPolicy(output, 'FORWARD')),
    loadedIncoming: loaded('input'),
    loadedForwarded: loadedForwarded && toForwarded(loadedForwarded),
    isUnitInactive: /^ActiveState=(?:inactive|failed)$/m.test(output) && !/^LoadState=not-found$/m.test(output),
  };
}

interface Settings {
  readonly isActive: boolean;
  readonly isEnabled: boolean;
  readonly incoming: Action;
}

/** `ufw default` loads all settings if ufw is enabled, so the one that keeps forwarded traffic comes first. */
export function listUfwSteps(ufw: Settings, policies: UfwPolicies | undefined, policy: Policy): readonly Step[] {
  const { incoming, forwarded } = policy;
  const loaded = (ufw.isActive ? policies?.loadedForwarded : undefined) ?? forwarded;
  const forwarding =
    forwarded === undefined || (forwarded === policies?.forwarded && forwarded === loaded)
      ? []
      : [
          {
            what: `set default policy ${forwarded} for forwarded traffic`,
            script: sh`ufw default ${forwarded} routed`,
          },
        ];

  const setPolicy = { what: `set default policy ${incoming}`, script: sh`ufw default ${incoming} incoming` };
  // `ufw enable` loads nothing if ufw is active.
  const turnOn = {
    what: 'turn on ufw',
    script: ufw.isActive ? sh`ufw --force enable && ufw reload` : sh`ufw --force enable`,
  };
  const steps = [
    ...forwarding,
    ...(ufw.incoming === incoming ? [] : [setPolicy]),
    ...(ufw.isActive && ufw.isEnabled ? [] : [turnOn]),
  ];

  const load = { what: `load default policy ${incoming}`, script: sh`ufw reload`, isRepair: true };
  return steps.length === 0 && (policies?.loadedIncoming ?? incoming) !== incoming ? [load] : steps;
}
