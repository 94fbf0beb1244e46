import { badInput, commandFailed, type Diagnostic } from '../core/errors.ts';
import { omitUndefined } from '../core/objects.ts';
import { secret as registerSecret } from '../core/secret.ts';
import { isCalledByBuiltIn } from '../core/stack.ts';
import { assertScript, type Script, sh } from '../script/sh.ts';
import { stopOnFailure } from '../script/stop-on-failure.ts';
import {
  type Change,
  type CommandResult,
  type Probe,
  type Resource,
  type RestartTrigger,
  unnamedAction,
  type WriteOptions,
  type Writer,
} from './contract.ts';
import { evidenceOf } from './evidence.ts';
import { type Execution, execution } from './exec-options.ts';
import { toActAs } from './needs-root.ts';
import { checkOnce, commandRecord, notRecorded, onceScriptField } from './once.ts';
import { parseOrThrow } from './parse.ts';
import { type AttemptOptions, isCommandFailure, withAttempts } from './run-options.ts';
import { kindWithTraits } from './traits.ts';
import {
  assertUnless,
  type ConditionState,
  maskingCheckOutput,
  reportUnknownProgram,
  unlessProbe,
  unlessStillFails,
  withCheckOutput,
} from './unless.ts';

interface RunOptions extends AttemptOptions {
  /** It stops at its first failed statement or pipeline member. */
  readonly run: Script;
  /** A read-only check that exits 0 if there is nothing to do. Without it, `run` runs every time. */
  readonly unless?: Script;
}

export interface CommandOptions extends RunOptions {
  /** A read-only check that exits 0 if there is nothing to do. It also runs after `run` and must pass then. */
  readonly unless: Script;
  /** Describes the action in change lines, live output and errors, such as `start etcd`. */
  readonly what?: string;
  /** The changes to report. Default: one change that reads `what`. */
  readonly changes?: readonly Change[];
}

export interface CommandOnceOptions extends Omit<CommandOptions, 'unless'> {
  /** The command runs once on each host for its id and this value, such as `001`. */
  readonly once: string;
}

/**
 * Runs `run` unless the `unless` check passes. Use it when no other resource fits.
 * @example
 * ```ts
 * await ensure(command('enable mod_ssl', { run: sh`a2enmod ssl`, unless: sh`a2query -m ssl` }));
 * ```
 */
export function command(id: string, options: CommandOptions): Resource<ConditionState> {
  const exec = execution(`command ${id}`, options);

  return commandResource(id, options, {
    runCommand: createRunner(`command ${id}`, exec, options),
    probe: checkProbe(`command ${id}`, exec, options),
    notConverged: unlessStillFails,
    runsOnce: !isCalledByBuiltIn(),
  });
}

/**
 * Runs `run` once on each host for this id and `once`. The host records its success.
 * @throws BadInput unless `once` is one line of text
 * @example
 * ```ts
 * await ensure(commandOnce('reindex shop', { run: sh`shop reindex`, once: '2.0' }));
 * ```
 */
export function commandOnce(id: string, options: CommandOnceOptions): Resource<ConditionState> {
  const title = `commandOnce ${id}`;
  const fix = "write, for example, once: '001'";
  if (typeof options.once !== 'string') throw badInput(`${title}: once must be one line of text`, { fix });
  checkOnce(title, options.once, fix);
  if ('unless' in options && options.unless !== undefined)
    throw badInput(`${title}: unless is not an option`, { fix: 'remove it, or use command' });
  assertScript(`${title}: run`, options.run);

  const exec = execution(title, options);
  const record = commandRecord(id, options);
  const resource = commandResource(id, options, {
    runCommand: createRunner(title, exec, options, record.after),
    probe: record.probe,
    notConverged: notRecorded,
    runsOnce: true,
  });
  return { ...resource, ...onceScriptField(id, options) };
}

interface CommandParts {
  readonly runCommand: ReturnType<typeof createRunner>;
  readonly probe: Probe<ConditionState>;
  readonly notConverged: () => Diagnostic;
  /** Whether a lost connection must not repeat the script. */
  readonly runsOnce: boolean;
}

function commandResource(
  id: string,
  options: Omit<CommandOptions, 'unless'>,
  { runCommand, probe, notConverged, runsOnce }: CommandParts,
): Resource<ConditionState> {
  const { what = id, changes = [{ path: options.what ?? unnamedAction }] } = options;
  return {
    ...kindWithTraits('command', { hasFreeId: true, notConverged }),
    id,
    needsRoot: () => toActAs(options.user),
    probe,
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
  runOptions: RunOptions,
  extend = (script: Script): Script => script,
): (host: Writer, state: ConditionState | undefined, options: WriteOptions) => Promise<CommandResult> {
  const { run } = runOptions;
  assertScript(`${title}: run`, run);
  const attempt = withAttempts(title, runOptions);

  return async (host, state, options) => {
    reportUnknownProgram(title, state, runOptions);
    const script = extend(exec.command(stopOnFailure(title, run, runOptions)));
    return attempt(host, script, { ...options, ...exec.input }).catch((error: unknown) => {
      throw isCommandFailure(error) ? error.with({ said: withCheckOutput(error.details.said ?? '', state) }) : error;
    });
  };
}

/** @throws BadInput */
function checkProbe(title: string, exec: Execution, options: RunOptions): Probe<ConditionState> {
  assertUnless(title, options);
  return maskingCheckOutput(exec.withSecrets(unlessProbe(exec.check(options.unless), exec.key(options.unless))));
}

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
  const runsOnce = !isCalledByBuiltIn();

  const self: Resource<ConditionState, Out> = {
    ...kindWithTraits('output', { hasFreeId: true, returnsOutput: true }),
    id,
    needsRoot: () => toActAs(options.user),
    probe: unless === undefined ? unlessProbe(sh`false`) : checkProbe(`output ${id}`, exec, options),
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
