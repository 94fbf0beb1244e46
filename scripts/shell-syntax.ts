import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { $ } from 'zx';
import { installOldestBash, oldestBashPath } from '../test/support/shells.ts';
import { findNestedScripts, type NestedScript } from './shell-nested.ts';

// Lets each supported shell parse scripts, and the code inside them, without running anything.

export interface SavedScript {
  /** Where a problem is reported. */
  readonly origin: string;
  readonly text: string;
}

interface Part extends SavedScript {
  readonly kind: NestedScript['kind'] | 'script';
}

interface Parser {
  readonly name: string;
  readonly command: readonly string[];
}

const dash: Parser = { name: 'dash', command: ['dash'] };
const oldestBash: Parser = { name: 'bash 5.1', command: [oldestBashPath, '--posix'] };
const otherParsers: readonly Parser[] = [
  { name: "the machine's bash", command: ['bash', '--posix'] },
  { name: 'BusyBox', command: ['busybox', 'sh'] },
];

/** A test that sends a syntax error puts this comment in its script. */
const invalidOnPurpose = '# invalid on purpose';

/**
 * bash 5.1 parses the body of `$( )` only when it runs it. Until then it guesses where the body ends, and a wrong guess
 * can go unnoticed in a longer script.
 */
const textToParse = ({ text, kind }: Part): string => (kind === 'substitution' ? `${text}\n: $( ${text})\n` : text);

const printRejected = 'for file in *; do "$@" -n "$file" 2>/dev/null || echo "$file"; done';

async function findRejected({ command }: Parser, parts: readonly Part[]): Promise<readonly Part[]> {
  if (parts.length === 0) return [];
  const folder = mkdtempSync(join(tmpdir(), 'konverge-syntax-'));
  try {
    for (const [i, part] of parts.entries()) writeFileSync(join(folder, `${i}`), textToParse(part));
    const { stdout } = await $({ cwd: folder })`LC_ALL=C sh -c ${printRejected} sh ${command}`;
    const rejected = new Set(stdout.split('\n'));
    return parts.filter((_, i) => rejected.has(`${i}`));
  } finally {
    rmSync(folder, { recursive: true });
  }
}

function describe({ name, command }: Parser, part: Part): string {
  const [program = '', ...args] = command;
  const { stderr } = spawnSync(program, [...args, '-n'], { input: textToParse(part), encoding: 'utf8' });
  const what =
    part.kind === 'script' ? 'it' : `the ${part.kind} that starts with ${JSON.stringify(part.text.slice(0, 80))}`;
  return `${part.origin}: ${name} cannot parse ${what}\n  ${stderr.trim().replaceAll('\n', '\n  ')}`;
}

/** Parses one level of nesting. Returns the problems, and the parts that are shell code. */
async function parseLevel(parts: readonly Part[]): Promise<{ problems: readonly string[]; code: readonly Part[] }> {
  // The other shells have parsed a substitution with its script.
  const whole = parts.filter(({ kind }) => kind !== 'substitution');
  const invalid = new Set(await findRejected(dash, whole));
  // A text that dash rejects is data, such as an awk program.
  const dashProblems = [...invalid].filter(({ kind }) => kind !== 'text').map((part) => describe(dash, part));

  const code = parts.filter((part) => !invalid.has(part));
  const problems = await Promise.all(
    [oldestBash, ...otherParsers].map(async (parser) => {
      const rejected = await findRejected(
        parser,
        parser === oldestBash ? code : whole.filter((part) => !invalid.has(part)),
      );
      return rejected.map((part) => describe(parser, part));
    }),
  );
  return { problems: [...dashProblems, ...problems.flat()], code };
}

/** Returns a description of each syntax error. */
export async function findSyntaxErrors(scripts: readonly SavedScript[]): Promise<readonly string[]> {
  installOldestBash();
  const seen = new Set<string>();
  const needsParsing = ({ kind, text }: Part): boolean => {
    const key = `${kind} ${text.trim()}`;
    return !text.includes(invalidOnPurpose) && !seen.has(key) && seen.add(key).has(key);
  };

  const errors: string[] = [];
  let parts = scripts.map((script): Part => ({ ...script, kind: 'script' }));
  while (parts.length > 0) {
    const { problems, code } = await parseLevel(parts.filter(needsParsing));
    errors.push(...problems);
    parts = code.flatMap(({ origin, text }) => findNestedScripts(text).map((nested) => ({ ...nested, origin })));
  }
  return errors;
}
