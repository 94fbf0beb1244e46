import type { Session } from '../connection/session.ts';
import { asKonvergeError, commandFailed, type KonvergeError, probeFailed } from '../core/errors.ts';
import { createShortSecretMask, redact } from '../core/secret.ts';
import type { AnyResource, Change, CommandResult, Probe } from '../resources/contract.ts';
import { parseOrThrow } from '../resources/parse.ts';
import { suggestFileSystemFix } from '../resources/suggest-fix.ts';
import { showScript } from '../script/sh.ts';

/** Returns the kind and id, as in `file /etc/chrony.conf`. */
export const resourceTitle = ({ kind, id }: Pick<AnyResource, 'kind' | 'id'>): string => `${kind} ${id}`;

/** Lists changes in full, with their values, for an error message. */
export const describeChanges = (changes: readonly Change[]): string =>
  changes
    .map(({ path, from, to }) => {
      if (from !== undefined) return `${path} ${from} → ${to ?? 'absent'}`;
      return to === undefined ? path : `${path} ${to}`;
    })
    .join(', ');

/** Runs one probe in one round trip. @throws ProbeFailed */
export async function runProbe<State>(session: Session, probe: Probe<State>): Promise<State> {
  const [result] = await session.run([probe.script], { repeatable: true });
  return parseProbeResult(probe, result, 'read');
}

/** Parses the state of each resource from the result of its probe. @throws ProbeFailed */
export function parseStates(resources: readonly AnyResource[], results: readonly CommandResult[]): unknown[] {
  return resources.map((resource, i) => {
    try {
      return parseProbeResult(resource.probe, results[i], resourceTitle(resource));
    } catch (error) {
      throw asKonvergeError(error).at({ resource: resourceTitle(resource) });
    }
  });
}

/** @throws ProbeFailed if the probe failed or its output cannot be parsed */
export function parseProbeResult<State>(probe: Probe<State>, result: CommandResult | undefined, title: string): State {
  if (result === undefined) throw probeFailed(`${title}: the probe returned no result`);
  const { code, stdout, stderr } = result;
  const ran = showScript(probe.script);
  const parseError = (cause: unknown): KonvergeError =>
    probeFailed(`cannot parse the probe output (${stdout.length} bytes)`, {
      cause,
      ran,
      fix: 'run the command on the host and check its output: an alias, a wrapper or a broken binary may be altering it',
    });
  if (code === 0) return parseOrThrow(() => probe.parse(stdout), parseError);
  const hide = createShortSecretMask(Object.values(probe.script.secretEnv ?? {}));
  const output = hide(stderr.toString('utf8').trim() || stdout.toString('utf8').trim());
  throw probeFailed(`cannot read the current state (exit ${code})`, {
    ran,
    said: output,
    fix: suggestScriptFix(code, output),
  });
}

/** Joins stderr and stdout. stderr comes first because it usually holds the reason for a failure. */
export const combinedOutput = ({ stderr, stdout }: CommandResult): string =>
  [stderr, stdout]
    .map((buffer) => buffer.toString('utf8').trim())
    .filter((text) => text !== '')
    .join('\n');

/** @throws CommandFailed with the script and its output, unless the exit code is one of `okCodes` */
export function assertExitCode(
  result: CommandResult,
  okCodes: readonly number[],
  command: string,
  ran: string,
  hide = (output: string): string => output,
): void {
  if (okCodes.includes(result.code)) return;
  const output = hide(combinedOutput(result));
  throw commandFailed(`${command} failed (exit ${result.code}, ${(result.ms / 1000).toFixed(1)} s)`, {
    command,
    ran,
    said: output,
    fix: suggestScriptFix(result.code, output),
  });
}

/** Returns a fix if it recognizes the output of a particular program. */
export type FixFinder = (output: string) => string | undefined;

/** Replaces the general fix of a failed script with that of `find`. A fix that a resource has chosen stays. */
export function withProgramFix(error: KonvergeError, find: FixFinder | undefined): KonvergeError {
  const { said, fix: current } = error.details;
  if (said === undefined || current !== suggestScriptFix(1, said)) return error;
  const fix = find?.(redact(said));
  return fix === undefined ? error : error.with({ fix });
}

/** Suggests a fix for a failed script from its exit code and output. */
export function suggestScriptFix(code: number, rawOutput: string): string {
  // A fix may quote a word of the output, and part of a secret would not be masked later.
  const output = redact(rawOutput);
  if (output === '')
    return 'the command printed no output: run it on the host to find the cause (--verbose shows the full command)';
  return (
    suggestFileSystemFix(output) ??
    (code === 127 ? missingProgram(output) : undefined) ??
    'correct the error in the output, then run again; completed steps are not repeated'
  );
}

function missingProgram(output: string): string | undefined {
  const program = /(?:^|: )([^\s:]+): (?:command )?not found$/m.exec(output)?.[1];
  if (program === 'systemctl')
    return 'this needs systemd; on a host with another init system, use command() with its tools';
  return program === undefined ? undefined : `install ${program} on the host, or add its directory to root's PATH`;
}
