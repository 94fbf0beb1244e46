import { networkContains } from '../../../../lib/internal.ts';
import { parseAddress, toNumber } from '../../../core/values.ts';
import type { CommandLine, HostFacts, Program, scopes } from '../facts.ts';

export interface Verdict {
  readonly status: 'pass' | 'fail' | 'not-applicable';
  readonly reason: string;
  /** Set if the control fails because a fact could not be read. No exception covers that. */
  readonly unverified?: true;
  /** Why the failure is accepted. */
  readonly exception?: string;
}

export type Test = (facts: HostFacts) => Verdict;

export interface Control {
  /** The number of the control in the benchmark. */
  readonly id: string;
  readonly title: string;
  /** False for a control that the benchmark assesses manually. */
  readonly automated: boolean;
  readonly scope: keyof typeof scopes;
  readonly test: Test;
}

export type Row = readonly [id: string, title: string, test: Test, assessment?: 'manual'];

export const defineControls = (scope: Control['scope'], rows: readonly Row[]): readonly Control[] =>
  rows.map(([id, title, test, assessment]) => ({ id, title, automated: assessment === undefined, scope, test }));

export const passIf = (isMet: boolean, reason: string): Verdict => ({ status: isMet ? 'pass' : 'fail', reason });
export const notApplicable = (reason: string): Verdict => ({ status: 'not-applicable', reason });
export const unverified = (reason: string): Verdict => ({ status: 'fail', reason, unverified: true });

export type FlagTest = (flags: CommandLine, facts: HostFacts) => Verdict;

/** Applies a test to the command line of a program, which must be running. */
export const onProgram =
  (program: Program) =>
  (test: FlagTest): Test =>
  (facts) => {
    const flags = facts.flags.get(program);
    return flags === undefined ? unverified(`${program} is not running`) : test(flags, facts);
  };

export const describeFlag = (name: string, value: string | boolean | undefined): string =>
  value === undefined || value === '' ? `--${name} is not set` : `--${name}=${value}`;

export const isSet =
  (...names: readonly string[]): FlagTest =>
  (flags) => {
    const missing = names.filter((name) => flags.text(name) === undefined);
    const shown = missing.length === 0 ? names : missing;
    return passIf(missing.length === 0, shown.map((name) => describeFlag(name, flags.text(name))).join(', '));
  };

export const isUnset =
  (name: string): FlagTest =>
  (flags) =>
    passIf(flags.text(name) === undefined, describeFlag(name, flags.text(name)));

/** Tests a boolean flag. `byDefault` is the program's value without the flag. */
export const isSwitched =
  (name: string, desired: boolean, { byDefault }: { readonly byDefault: boolean }): FlagTest =>
  (flags) => {
    const value = flags.boolean(name);
    const suffix = value === undefined ? `, and defaults to ${byDefault}` : '';
    return passIf((value ?? byDefault) === desired, describeFlag(name, value) + suffix);
  };

export const isAtLeast =
  (name: string, minimum: number): FlagTest =>
  (flags) =>
    passIf(toNumber(flags.text(name)) >= minimum, describeFlag(name, flags.text(name)));

export const listTest =
  (name: string, isMet: (items: readonly string[]) => boolean): FlagTest =>
  (flags) =>
    passIf(isMet(flags.list(name)), describeFlag(name, flags.list(name).join(',')));

export const isLoopback = (address: string): boolean =>
  ['127.0.0.0/8', '::1/128'].some((network) =>
    networkContains(network, parseAddress(address.replace(/^\[(.*)\]$/, '$1')) ?? ''),
  );

/** TLS 1.3, or TLS 1.2 with forward secrecy and authenticated encryption. */
const strongSuite =
  /^TLS_(?:ECDHE_(?:ECDSA|RSA)_WITH_)?(?:AES_128_GCM_SHA256|AES_256_GCM_SHA384|CHACHA20_POLY1305(?:_SHA256)?)$/;

/** Tests the cipher suites in the flag or field `name`. */
export function checkCipherSuites(name: string, suites: readonly string[]): Verdict {
  if (suites.length === 0) return passIf(false, `${name} is not set`);
  const weak = suites.filter((suite) => !strongSuite.test(suite));
  return passIf(weak.length === 0, `${name} has ${weak.join(', ') || 'only strong suites'}`);
}
