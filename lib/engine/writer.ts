import type { RunOptions, Session, SessionResult } from '../connection/session.ts';
import type { ByteStream } from '../core/byte-stream.ts';
import { connectionLost, KonvergeError } from '../core/errors.ts';
import { findConvertedObject, reportConvertedObject } from '../core/object-text.ts';
import { createShortSecretMask, isSecret, reveal, type Secret } from '../core/secret.ts';
import { assertNoMask } from '../core/secret-mask.ts';
import { captureStack, startsInOwnCode } from '../core/stack.ts';
import type { AnyResource, CommandResult, WriteOptions, Writer } from '../resources/contract.ts';
import {
  guardLostStdout,
  guardTruncatedStdout,
  leftoverNote,
  lostCommandFix,
  lostFailure,
} from '../resources/incomplete-output.ts';
import { assertScript, type Script, showScript } from '../script/sh.ts';
import { asWritten } from '../script/stop-on-failure.ts';
import { assertExitCode, combinedOutput, parseStates } from './results.ts';

/** A Writer that probes resources again in the same round trip as each command. */
export interface ProbingWriter extends Writer {
  /** Returns the states probed after the last command, or undefined if there are none. */
  states(): readonly unknown[] | undefined;
  /** Returns the output of the last command, unless it is secret. */
  lastOutput(): string;
  /** Whether anything was sent that may have changed the host. */
  hasWritten(): boolean;
  /** Returns a note for each process that a command left running with its output. */
  notes(): readonly string[];
  /** Returns the last command, if the connection was lost during it. */
  lostCommand(): LostCommand | undefined;
}

export interface LostCommand {
  readonly what: string;
  /** See `WriteOptions`. */
  readonly runsOnce: boolean;
  /** The exit code, if the host has kept it. */
  readonly code?: number;
  /** Set if the resource has its own meaning for that code. */
  readonly isOkCode?: boolean;
  /** Set if the host has not answered in time, or the command is still running. */
  readonly isUnresolved?: boolean;
}

export type WriterSession = Pick<Session, 'host' | 'run' | 'upload'>;

const defaultTimeoutSeconds = 300;

/** @param prelude - runs before each command, in the same round trip */
export function createWriter(
  session: WriterSession,
  toReprobe: readonly AnyResource[],
  onOutput: (command: string, line: string) => void,
  prelude?: Script,
): ProbingWriter {
  let probed: readonly CommandResult[] | undefined;
  let hasWritten = false;
  let output = '';
  let lost: LostCommand | undefined;
  const notes: string[] = [];
  const probes = toReprobe.map((resource) => resource.probe.script);
  return {
    host: session.host,
    hasWritten: () => hasWritten,
    lastOutput: () => output,
    notes: () => notes,
    lostCommand: () => lost,
    states: () => (probed === undefined ? undefined : parseStates(toReprobe, probed)),
    run: async function run(script: Script, options: WriteOptions = {}): Promise<CommandResult> {
      assertScript('the first argument of run', script);
      const command = options.what ?? firstLine(script);
      checkInput(command, options.stdin, run);
      hasWritten = true;
      const { reprobe = true, runsOnce = false } = options;
      const hide = createShortSecretMask([options.stdin, ...Object.values(script.secretEnv ?? {})]);
      const running = session.run(reprobe ? [script, ...probes] : [script], {
        ...toRunOptions(options, (line) => onOutput(command, hide(line))),
        ...(prelude === undefined ? {} : { prelude }),
      });
      const [result, ...rest] = await running.catch((error: unknown) => {
        if (!(error instanceof KonvergeError) || error.code !== 'ConnectionLost') throw withMaskedOutput(error, hide);
        lost = { what: command, runsOnce, isUnresolved: error.details.touched !== undefined };
        throw connectionLost(`${error.message}; ${command} may have run`, { fix: lostCommandFix, ...error.details });
      });
      if (result === undefined) throw new Error('the session returned no result');
      probed = reprobe ? rest : undefined;
      if (result.isOutputLost) {
        lost = {
          what: command,
          runsOnce,
          code: result.code,
          isOkCode: options.okCodes?.includes(result.code) === true,
        };
        return judgeExitCode(result, command, options);
      }

      lost = undefined;
      if (result.leftover !== undefined) notes.push(leftoverNote(command, result.leftover));
      output = options.secret === true ? '' : hide(combinedOutput(result));
      const reportable = options.secret === true ? { ...result, stdout: Buffer.alloc(0) } : result;
      assertExitCode(reportable, options.okCodes ?? [0], command, asWritten(showScript(script)), hide);
      return guardTruncatedStdout(withMaskedStderr(result, hide), command, script);
    },
    async upload(localPath, remotePath) {
      hasWritten = true;
      probed = undefined;
      await session.upload(localPath, remotePath);
    },
  };
}

const toRunOptions = (options: WriteOptions, onLine: (line: string) => void): RunOptions => ({
  recovers: true,
  outlivesConnection: options.runsOnce === true,
  keepsOutput: options.runsOnce === true && !mayPrintSecret(options),
  timeoutMs: (options.timeout ?? defaultTimeoutSeconds) * 1000,
  ...(options.secret === true ? {} : { onLine }),
  ...(options.stdin === undefined ? {} : { stdin: toInput(options.stdin) }),
  ...(options.onStdout === undefined ? {} : { onStdout: options.onStdout }),
});

/** A timeout quotes the last lines of the output. */
const withMaskedOutput = (error: unknown, hide: (output: string) => string): unknown =>
  error instanceof KonvergeError && error.details.said !== undefined
    ? error.with({ said: hide(error.details.said) })
    : error;

/** Resources quote stderr in their own errors. stdout is data, and stays as it is. */
function withMaskedStderr(result: CommandResult, hide: (output: string) => string): CommandResult {
  const text = result.stderr.toString();
  const hidden = hide(text);
  return hidden === text ? result : { ...result, stderr: Buffer.from(hidden) };
}

/** A script can print its input, which includes its secret variables. Only a string is known to have no secret. */
const mayPrintSecret = ({ secret, stdin = '' }: WriteOptions): boolean => secret === true || typeof stdin !== 'string';

/** The loss itself may have ended a script, unless that runs once. So only then is another code than 0 its result. */
function judgeExitCode(result: SessionResult, what: string, options: WriteOptions): CommandResult {
  const { runsOnce = false, okCodes = [0], onStdout } = options;
  const { code } = result;
  if (okCodes.includes(code) && (runsOnce || code === 0) && onStdout === undefined)
    return guardLostStdout(result, what);
  throw runsOnce
    ? lostFailure(what, code)
    : connectionLost(`connection lost; ${what} may have run`, { fix: lostCommandFix });
}

/** The input of a built-in resource may be the text of a chart or of a host's file. Its options have been checked. */
function checkInput(command: string, stdin: WriteOptions['stdin'], run: Writer['run']): void {
  assertNoMask(`the input of ${command}`, stdin);
  const text = isSecret<string>(stdin) ? reveal(stdin) : stdin;
  if (typeof text !== 'string' || findConvertedObject(text) === undefined) return;
  if (!startsInOwnCode(captureStack(run).stack)) reportConvertedObject(text);
}

function toInput(stdin: Buffer | string | Secret<string> | ByteStream): Buffer | ByteStream {
  if (isSecret<string>(stdin)) return Buffer.from(reveal(stdin));
  return typeof stdin === 'string' ? Buffer.from(stdin) : stdin;
}

function firstLine(script: Script): string {
  return script.text.trim().split('\n', 1)[0]?.slice(0, 60) ?? '';
}
