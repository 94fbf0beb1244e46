import type { Session } from '../connection/session.ts';
import type { ByteStream } from '../core/byte-stream.ts';
import { findConvertedObject, reportConvertedObject } from '../core/object-text.ts';
import { isSecret, reveal, type Secret } from '../core/secret.ts';
import { assertNoMask } from '../core/secret-mask.ts';
import { captureStack, startsInOwnCode } from '../core/stack.ts';
import type { AnyResource, CommandResult, WriteOptions, Writer } from '../resources/contract.ts';
import { guardTruncatedStdout, leftoverNote } from '../resources/incomplete-output.ts';
import { assertScript, type Script, showScript } from '../script/sh.ts';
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
  const notes: string[] = [];
  const probes = toReprobe.map((resource) => resource.probe.script);
  return {
    host: session.host,
    hasWritten: () => hasWritten,
    lastOutput: () => output,
    notes: () => notes,
    states: () => (probed === undefined ? undefined : parseStates(toReprobe, probed)),
    run: async function run(script: Script, options: WriteOptions = {}): Promise<CommandResult> {
      assertScript('the first argument of run', script);
      const command = options.what ?? firstLine(script);
      checkInput(command, options.stdin, run);
      hasWritten = true;
      const { reprobe = true } = options;
      const [result, ...rest] = await session.run(reprobe ? [script, ...probes] : [script], {
        timeoutMs: (options.timeout ?? defaultTimeoutSeconds) * 1000,
        ...(options.secret === true ? {} : { onLine: (line: string) => onOutput(command, line) }),
        ...(prelude === undefined ? {} : { prelude }),
        ...(options.stdin === undefined ? {} : { stdin: toInput(options.stdin) }),
        ...(options.onStdout === undefined ? {} : { onStdout: options.onStdout }),
      });
      if (result === undefined) throw new Error('the session returned no result');
      probed = reprobe ? rest : undefined;
      if (result.leftover !== undefined) notes.push(leftoverNote(command, result.leftover));
      output = options.secret === true ? '' : combinedOutput(result);
      const reportable = options.secret === true ? { ...result, stdout: Buffer.alloc(0) } : result;
      assertExitCode(reportable, options.okCodes ?? [0], command, showScript(script));
      return guardTruncatedStdout(result, command, script);
    },
    async upload(localPath, remotePath) {
      hasWritten = true;
      probed = undefined;
      await session.upload(localPath, remotePath);
    },
  };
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
