// Finds the line of a log that says why a program does not work. It reads klog, zap's JSON, logrus and Go's panics.

import { z } from 'zod';
import { mask } from '../../lib/core/secret-conversions.ts';
import { type Probe, type Script, sh } from '../../lib/index.ts';
import { named, oneLine } from '../../lib/internal.ts';

// These patterns are valid in JavaScript and in `grep -E`.
const fatalLine =
  /^(panic: |fatal error: |Error: |F[0-9]{4} |flag provided but not defined)|level"?[:=]"?(fatal|panic)|"command failed"|\[(ALERT|FATAL)/;
const errorLine = /^E[0-9]{4} |level"?[:=]"?(error|warn)|\[ERROR/;

const infoLine = /^I\d{4} |level"?[:=]"?(?:info|debug)/;

/** etcd logs each slow request, with its content. */
const noise = /"request stats"|took too long/;
/** Among the errors of a program that keeps running, these tell most. */
const tellingLine = /dial tcp|x509: |tls: |no space left|Unauthorized/;

/** Reduces the log on stdin to its last errors, or to its last line if it has none. It removes the CRI's prefix. */
export const filterLog: Script = sh`{ log=$(tail -n 3000 | sed 's/^[^ ]* std[a-z]* [FP] //' | grep -avE ${noise.source} | cut -c 1-4000)
{ printf '%s\n' "$log" | grep -aE -e ${fatalLine.source} -e ${errorLine.source} || printf '%s\n' "$log" | tail -n 1; } | tail -n 40; }`;

const zapEntry = z.object({ msg: z.string(), error: z.string().optional() });

/** Drops the time, the source location and the stack trace. */
function extractMessage(line: string): string {
  try {
    const { msg, error } = zapEntry.parse(JSON.parse(line.replace(/,"stacktrace":.*/, '}')));
    return error === undefined ? msg : `${msg}: ${error}`;
  } catch {
    return line
      .replaceAll(/^[EFIW]\d{4} [^\]]*\] |^time="[^"]*" level=\w+ | event="&Event.*/g, '')
      .replaceAll(/\\+"/g, "'");
  }
}

/** Credentials that konverge may never have seen: values of telling keys, bootstrap tokens, JWTs, and keys in base64. */
const credentials = [
  /(?<=(?:password|passwd|secret|token|key-data)["']?(?:=|: ?(?=["'])))(?:"[^"]*"|'[^']*'|[^\s,"']+)/gi,
  /(?<=\b(?:Bearer|Basic) )[\w.+/=~-]{8,}/g,
  /\b[a-z\d]{6}\.[a-z\d]{16}\b|\beyJ[\w.-]{20,}|[A-Za-z\d+/]{22,}={1,2}(?!["']?[\w/])|LS0tLS1[A-Za-z\d+/=]+/g,
  /-----BEGIN [A-Z ]*PRIVATE KEY.*/g,
];

const maxLength = 400;

/** Makes a program's text fit for a report: one line without credentials. A long one keeps its end, where Go puts the cause. */
export function quoteProgram(text: string): string {
  const line = credentials.reduce((rest, pattern) => rest.replaceAll(pattern, mask), oneLine(text));
  return line.length <= maxLength ? line : `${line.slice(0, maxLength / 2)}…${line.slice(-maxLength / 2)}`;
}

export const isFatal = (line: string): boolean => fatalLine.test(line);

export const isPanic = (line: string): boolean => /^(?:panic|fatal error): /.test(line);

/** Returns the last fatal line of the output of `filterLog`, or else its most telling one. */
export function findLogReason(lines: readonly string[]): string | undefined {
  const fatal = lines.filter(isFatal);
  // Go's own report of a panic repeats the logger's message without its error, and haproxy ends with a summary.
  const line =
    fatal.findLast((candidate) => !/^panic: |Exiting\.$|Fatal errors found/.test(candidate)) ??
    fatal.at(-1) ??
    lines.findLast((candidate) => tellingLine.test(candidate)) ??
    lines.findLast((candidate) => candidate !== '' && !infoLine.test(candidate));
  return line === undefined ? undefined : quoteProgram(extractMessage(line));
}

/** Reads the reason from the log that `printLog` prints. */
export const logReasonProbe = (printLog: Script): Probe<string | undefined> => ({
  script: named('log-reason', sh`{ ${printLog}; } 2>/dev/null | ${filterLog}`),
  parse: (out) => findLogReason(out.toString('utf8').split('\n')),
});
