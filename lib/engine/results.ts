import type { Session } from '../connection/session.ts';
import { asKonvergeError, commandFailed, type KonvergeError, probeFailed } from '../core/errors.ts';
import type { AnyResource, CommandResult, Probe } from '../resources/contract.ts';
import { parseOrThrow } from '../resources/parse.ts';
import type { Script } from '../script/sh.ts';
import { suggestScriptFix } from './script-fix.ts';

export const resourceTitle = (resource: AnyResource): string => `${resource.kind} ${resource.id}`;

/** A read-only question: one round trip. @throws ProbeFailed */
export async function runProbe<State>(session: Session, probe: Probe<State>): Promise<State> {
  const [result] = await session.run([probe.script], { repeatable: true });
  return parseProbeResult(probe, result, 'read');
}

/** The states that `resources` have according to the results of their probes. @throws ProbeFailed */
export function parseStates(resources: readonly AnyResource[], results: readonly CommandResult[]): unknown[] {
  return resources.map((resource, i) => {
    try {
      return parseProbeResult(resource.probe, results[i], resourceTitle(resource));
    } catch (error) {
      throw asKonvergeError(error).at({ resource: resourceTitle(resource) });
    }
  });
}

/** What a probe's script has said, understood. @throws ProbeFailed */
export function parseProbeResult<State>(probe: Probe<State>, result: CommandResult | undefined, what: string): State {
  if (result === undefined) throw probeFailed(`${what}: no answer`);
  const { stdout } = result;
  if (result.code === 0) return parseOrThrow(() => probe.parse(stdout), notUnderstood(probe.script, stdout));
  const said = result.stderr.toString('utf8').trim() || result.stdout.toString('utf8').trim();
  throw probeFailed(`its state could not be read (exit ${result.code})`, {
    ran: probe.script.text,
    said,
    fix: suggestScriptFix(result.code, said),
  });
}

const notUnderstood =
  ({ text }: Script, { length }: Buffer) =>
  (cause: unknown): KonvergeError =>
    probeFailed(`its state could not be read: nobody here understands the answer (${length} bytes)`, {
      cause,
      ran: text,
      fix: 'run the command on the host and see what it prints: an alias, a wrapper or a broken program may be in between',
    });

/** stderr first: there it says why. */
export const combinedOutput = ({ stderr, stdout }: CommandResult): string =>
  [stderr, stdout]
    .map((out) => out.toString('utf8').trim())
    .filter((text) => text !== '')
    .join('\n');

/** A command's result, or the error that says what was run and what it said. */
export function assertExitCode(result: CommandResult, ok: readonly number[], what: string, ran: string): CommandResult {
  if (ok.includes(result.code)) return result;
  const said = combinedOutput(result);
  throw commandFailed(`${what} failed (exit ${result.code}, ${(result.ms / 1000).toFixed(1)} s)`, {
    command: what,
    ran,
    said,
    fix: suggestScriptFix(result.code, said),
  });
}
