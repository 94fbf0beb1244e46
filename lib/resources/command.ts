import { z } from 'zod';
import { badInput, commandFailed, KonvergeError } from '../core/errors.ts';
import { omitUndefined } from '../core/objects.ts';
import { secret as registerSecret } from '../core/secret.ts';
import { isCalledByBuiltIn } from '../core/stack.ts';
import { assertScript, type Script, sh } from '../script/sh.ts';
import {
  type Change,
  type CommandResult,
  type Resource,
  type RestartTrigger,
  type ScriptOptions,
  unnamedAction,
  type Writer,
} from './contract.ts';
import { evidenceOf } from './evidence.ts';
import { type ExecOptions, type Execution, execution } from './exec-options.ts';
import { toActAs } from './needs-root.ts';
import { parseOrThrow } from './parse.ts';
import { kindWithTraits } from './traits.ts';
import { type ConditionState, reportUnknownProgram, unlessProbe, unlessStillFails, withCheckOutput } from './unless.ts';

interface RunOptions extends ExecOptions {
  readonly run: Script;
  /** A read-only check that exits 0 if there is nothing to do. Without it, `run` runs every time. */
  readonly unless?: Script;
  /** Timeout of each attempt in seconds. Default: 300. */
  readonly timeout?: number;
  /** The exit codes of `run` that count as success. Default: [0]. */
  readonly okCodes?: readonly number[];
  /** How often `run` is repeated after another exit code. Default: 0. */
  readonly retries?: number;
  /** The seconds before each retry. Default: 5. */
  readonly delay?: number;
}

export interface CommandOptions extends RunOptions {
  /** A read-only check that exits 0 if there is nothing to do. It also runs after `run` and must pass then. */
  readonly unless: Script;
  /** Describes the action in change lines, live output and errors, such as `start etcd`. */
  readonly what?: string;
  /** The changes to report. Default: one change that reads `what`. */
  readonly changes?: readonly Change[];
}

/**
 * Runs `run` unless the `unless` check passes. Use it when no other resource fits.
 * @example
 * ```ts
 * await ensure(command('enable mod_ssl', { run: sh`a2enmod ssl`, unless: sh`a2query -m ssl` }));
 * ```
 */
export function command(id: string, options: CommandOptions): Resource<ConditionState> {
  const { unless, what = id, changes = [{ path: options.what ?? unnamedAction }] } = options;
  const exec = execution(`command ${id}`, options);
  const runCommand = createRunner(`command ${id}`, exec, options);
  const runsOnce = !isCalledByBuiltIn(command);
  return {
    ...kindWithTraits('command', { hasFreeId: true, notConverged: unlessStillFails }),
    id,
    needsRoot: () => toActAs(options.user),
    probe: unlessProbe(exec.readOnly(unless), exec.key(unless)),
    diff: (state) => (state.satisfied ? [] : changes),
    async apply(host, state) {
      await runCommand(host, state, { what, runsOnce });
    },
    evidence: commandEvidence(id),
  };
}

/** The digest leaves the scripts out, because editing them does not change the host unless the command then runs. */
const commandEvidence = (id: string): RestartTrigger => evidenceOf(id);

/** Validates the options and returns the function that runs the command. @throws BadInput */
function createRunner(
  title: string,
  exec: Execution,
  { run, timeout, okCodes, retries = 0, delay = 5 }: RunOptions,
): (host: Writer, state: ConditionState | undefined, options: ScriptOptions) => Promise<CommandResult> {
  assertScript(`${title}: run`, run);
  if (!runLimits.safeParse({ okCodes, retries, delay }).success) {
    throw badInput(`${title}: okCodes, retries or delay is not valid`, {
      fix: 'give okCodes as a list of exit codes from 0 to 255, retries as a whole number, and delay as 0 to 86400 seconds',
    });
  }

  return async (host, state, options) => {
    reportUnknownProgram(title, state, run);
    for (let retry = 1; ; retry++) {
      try {
        return await host.run(exec.command(run), { ...options, ...exec.input, ...omitUndefined({ timeout, okCodes }) });
      } catch (error) {
        if (!(error instanceof KonvergeError) || error.code !== 'CommandFailed') throw error;
        if (retry > retries) throw error.with({ said: withCheckOutput(error.details.said ?? '', state) });
      }

      // The host waits, so that an interrupt ends the delay like any command.
      await host.run(sh`echo ${`failed; retry ${retry} of ${retries} in ${delay} s`}; sleep ${delay}`, {
        ...options,
        timeout: delay + 60,
      });
    }
  };
}

const runLimits = z.object({
  okCodes: z.array(z.int().min(0).max(255)).min(1).optional(),
  retries: z.int().min(0),
  delay: z.number().min(0).max(86_400),
});

export interface OutputOptions<Out> extends RunOptions {
  /** Converts stdout to the outcome's `out`. It should return a Secret if `secret` is set. */
  readonly parse: (stdout: string) => Out;
  /** Hides stdout from live output, and redacts each of its lines wherever it appears later. */
  readonly secret?: boolean;
}

/**
 * Runs a command and returns its parsed stdout as the outcome's `out`. Use it for values that the host generates. If
 * `parse` throws, `apply` throws CommandFailed.
 * @example
 * ```ts
 * const [token] = await ensure(
 *   output('create a token', { run: sh`shop token create`, parse: (text) => secret(text.trim()), secret: true }),
 * );
 * if (token.status === 'changed')
 *   await ensure(acceptNotes(file('/etc/shop/token', { content: token.out, mode: 0o600 }), 'undeclared'));
 * ```
 */
export function output<Out>(id: string, options: OutputOptions<Out>): Resource<ConditionState, Out> {
  const { run, unless, parse, secret = false } = options;
  const exec = execution(`output ${id}`, options);
  const runCommand = createRunner(`output ${id}`, exec, options);
  const runsOnce = !isCalledByBuiltIn(output);

  const self: Resource<ConditionState, Out> = {
    ...kindWithTraits('output', { hasFreeId: true, returnsOutput: true }),
    id,
    needsRoot: () => toActAs(options.user),
    probe: unless === undefined ? unlessProbe(sh`false`) : unlessProbe(exec.readOnly(unless), exec.key(unless)),
    // Without `unless`, the only sign that the command has run is that this resource changed.
    diff: (state, prior) => (state.satisfied || prior.changed(self) ? [] : [{ path: unnamedAction }]),
    async apply(host, state) {
      const { stdout } = await runCommand(host, state, {
        what: id,
        runsOnce,
        ...omitUndefined({ secret: options.secret }),
      });

      const text = stdout.toString('utf8');
      if (secret) registerSecret(text);
      return parseOrThrow(
        () => parse(text),
        (cause) =>
          commandFailed(`${id}: cannot parse the command's output`, {
            // A parser's error may quote its input.
            ...(secret ? {} : { cause }),
            ran: run.text,
            fix: 'run the command on the host and check its output for a different version, a wrapper script or a warning',
            touched: true,
          }),
      );
    },
    evidence: commandEvidence(id),
  };
  return self;
}
