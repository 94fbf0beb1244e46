// Makes a script stop at its first failed statement, and a pipeline fail with any member.
//
// `set -o pipefail` cannot do the second: the dash of Debian 12 and Ubuntu lacks it, and it fails a writer that gets
// SIGPIPE. Another shell would change what the script prints. So each member reports its exit code through a descriptor.

import { posix } from 'node:path';
import { warn } from '../core/warning.ts';
import { type Outline, outlineOf, type Pipeline, type Span } from './outline.ts';
import { type Script, verbatimScript } from './sh.ts';

export interface StopOptions {
  /** The program that runs the script. Default: sh. */
  readonly shell?: string | undefined;
  readonly okCodes?: readonly number[] | undefined;
}

/** These run every member of a pipeline in a subshell, so that another one changes nothing. */
const subshellShells: ReadonlySet<string> = new Set(['sh', 'dash', 'ash', 'bash']);
const otherPosixShells: ReadonlySet<string> = new Set(['ksh', 'ksh93', 'mksh', 'zsh']);

interface Edit extends Span {
  readonly text: string;
}

/** Code for the start of the script, and the changes that use it. */
interface Addition {
  readonly setup: readonly string[];
  readonly edits: readonly Edit[];
}

const nothing: Addition = { setup: [], edits: [] };
const insert = (at: number, text: string): Edit => ({ start: at, end: at, text });

/**
 * Returns the script to run for a user's `run` or `validate`, with the same line numbers. It must not be run as a
 * condition or before `||`, where shells ignore `set -e`. A note names `title` if its pipelines cannot be checked.
 */
export function stopOnFailure(title: string, script: Script, { shell = 'sh', okCodes = [] }: StopOptions = {}): Script {
  const { text } = script;
  const name = posix.basename(shell);
  if (!subshellShells.has(name) && !otherPosixShells.has(name)) return script;
  const outline = outlineOf(text);
  if (outline !== undefined && isOneStatement(text, outline)) return script;

  const pipes = outline && canWrapMembers(text, name) ? checkPipelines(text, outline) : undefined;
  const hasPipeline = outline === undefined ? /[^|]\|[^|]/.test(text) : outline.pipelines.length > 0;
  if (pipes === undefined && hasPipeline && !text.includes('pipefail'))
    warn(describeUnchecked(title, name), 'pipe-unchecked');
  if (outline === undefined) return verbatimScript(`${errexit}; ${text}`);

  // Where two insert text at one position, the outer construct comes first.
  const canStop = okCodes.every((code) => code === 0) || showsEarlyStop(text, outline);
  const additions = [
    canStop ? refuseEarlyOkCode(text, outline, okCodes) : nothing,
    exportsFunctions(text) ? nothing : releaseSubstitutions(text, outline),
    pipes ?? nothing,
    { setup: [], edits: outline.commands.flatMap((command) => switchPipefail(text, command)) },
  ];
  const setup = [...(canStop ? [errexit] : []), ...additions.flatMap((addition) => addition.setup)];
  const edits = additions.flatMap((addition) => addition.edits);
  return verbatimScript([...setup, applyEdits(text, edits)].join('; '));
}

const errexit = 'set -o errexit';

/** Whether the result of `stopOnFailure` tells a writer's SIGPIPE from a failure, so that the signal must not be ignored. */
export const checksPipelines = ({ text }: Script): boolean => text.includes('konverge_member');

/** Takes the additions of `stopOnFailure` out of a script that includes its result, for a person or a test to read. */
export const asWritten = (text: string): string =>
  addedCode.reduce((rest, [pattern, original]) => rest.replaceAll(pattern, original), text);

const addedCode: readonly (readonly [pattern: RegExp, original: string])[] = [
  [/konverge_end\(\) .*? EXIT; |konverge_release\(\) .*?\}; |konverge_pipe\(\) .*? exit "\$3" \); /g, ''],
  [/set -o errexit; |konverge_release; /g, ''],
  [/\{ konverge_end && :; (exit.*?); \}|konverge_end && :; /g, '$1'],
  [
    / \) \d>&- \d>&-; \} (\|) \{ konverge_member \d+ && :; \( |\{ \{ konverge_pipe && :; \{ konverge_member 1 && :; \( /g,
    '$1',
  ],
  [/ \) >&\d \d>&- \d>&-; \}; \} \| konverge_result [\d ]+; \} \d>&1/g, ''],
  [/\{ konverge_pipefail=.; command (set .o pipefail) 2>\/dev\/null \|\| :((?:; set [^;]*)?); \}/g, '$1$2'],
];

const describeUnchecked = (title: string, shell: string): string =>
  `${title}: konverge cannot check the pipelines of this script, so only their last members can fail; ${shell === 'bash' ? '' : "set shell: 'bash', and "}start the script with set -o pipefail`;

const textOf = (text: string, { start, end }: Span): string => text.slice(start, end);

/** Such a script already ends with the code of the command that has failed. */
const isOneStatement = (text: string, { statements, pipelines, commands, hasCompound }: Outline): boolean =>
  statements.length <= 1 &&
  pipelines.length === 0 &&
  !hasCompound &&
  !commands.some((command) => /^(?:eval|source|set|\.)\s/.test(textOf(text, command)));

/** Another shell that gets a function of the script lacks those that are added here. */
const exportsFunctions = (text: string): boolean => /\b(?:export|declare|typeset) -\w*f/.test(text);

/** Some features of bash see the structure of a pipeline. dash reads `&>` as two operators. */
const canWrapMembers = (text: string, shell: string): boolean =>
  subshellShells.has(shell) &&
  !exportsFunctions(text) &&
  !/PIPESTATUS|lastpipe/.test(text) &&
  (shell === 'bash' || !text.includes('&>'));

/**
 * Turns `set -e` off inside `$(…)`, as bash and BusyBox do, unless the script sets it too. dash would cut the output
 * short, also in a condition and where nothing sees the exit code.
 */
function releaseSubstitutions(text: string, { substitutions, commands, hasFunction }: Outline): Addition {
  const has = (pattern: RegExp): boolean => commands.some((command) => pattern.test(textOf(text, command)));
  if (has(/^set .*(?:-\w*e|-o errexit)/)) return nothing;
  const mayCallMore = hasFunction || has(/^(?:eval|source|\.)\s/);
  // bash reads a file with `$(<FILE)`.
  const affected = substitutions.filter(
    ({ start, isSimple }) => !isSimple || (mayCallMore && !/^\s*</.test(text.slice(start))),
  );
  if (affected.length === 0) return nothing;
  return {
    setup: [defineTransparent('konverge_release', 'set +e')],
    edits: affected.map(({ start }) => insert(start, 'konverge_release; ')),
  };
}

/**
 * Defines a function that keeps `$?`, which the user's next command may read. Its arguments start at `$2`. Without `eval`,
 * ShellCheck would report a call after a test.
 */
const defineTransparent = (name: string, body: string): string =>
  `${name}() { eval 'set -- $? "$@"'; ${body}; return "$1"; }`;

/** Of two insertions at one position, the earlier in the list comes first. */
function applyEdits(text: string, edits: readonly Edit[]): string {
  let result = '';
  let position = 0;
  for (const edit of edits.toSorted((a, b) => a.start - b.start || a.end - b.end)) {
    result += text.slice(position, edit.start) + edit.text;
    position = edit.end;
  }
  return result + text.slice(position);
}

/**
 * Whether the pipeline asks `grep` a question. Its writer may well fail, as `systemctl is-active` and `diff` do, or
 * report that `grep -q` has stopped reading.
 */
function isQuestion(text: string, { start, lastMember }: Pipeline): boolean {
  const last = textOf(text, lastMember);
  if (!/^[ef]?grep\s/.test(last)) return false;
  const isCondition = /(?:^|[\s;(])(?:if|elif|while|until|!)\s+$/.test(text.slice(Math.max(0, start - 40), start));
  return isCondition || /\s(?:-[A-Za-z]*q|--quiet\b|&?> ?\/dev\/null)/.test(last);
}

/** Returns undefined if the script leaves no two descriptors free. */
function checkPipelines(text: string, { pipelines }: Outline): Addition | undefined {
  const isFree = (fd: number): boolean =>
    !new RegExp(String.raw`(?<!\w)${fd}[<>](?!&-)|(?:[<>]& *|/fd/)${fd}`).test(text);
  const [codes, stdout] = [8, 7, 6, 5, 4, 9, 3].filter(isFree);
  if (codes === undefined || stdout === undefined) return undefined;

  const checked = pipelines.filter((pipeline) => !isQuestion(text, pipeline));
  const edits = checked.flatMap((pipeline) => wrapMembers(text, pipeline, codes, stdout));
  return { setup: checked.length === 0 ? [] : [defineMember(codes), defineResult], edits };
}

const mayStopReading = /^\s*(?:head|sed|awk|[ef]?grep)(?![\w.-])/;

/** The members write their codes to a pipe that `konverge_result` reads. Neither descriptor reaches their commands. */
function wrapMembers(text: string, { start, bars, end }: Pipeline, codes: number, stdout: number): readonly Edit[] {
  const partialReaders = bars.flatMap((bar, i) => (mayStopReading.test(text.slice(bar + 1, end)) ? [i + 2] : []));
  const open = (position: number): string => `{ konverge_member ${position} && :; ( `;
  const close = `${codes}>&- ${stdout}>&-; }`;
  return [
    insert(start, `{ { konverge_pipe && :; ${open(1)}`),
    ...bars.map((bar, i) => ({ start: bar, end: bar + 1, text: ` ) ${close} | ${open(i + 2)}` })),
    insert(
      end,
      ` ) >&${stdout} ${close}; } | konverge_result ${[bars.length + 1, ...partialReaders].join(' ')}; } ${stdout}>&1`,
    ),
  ];
}

/** BusyBox undoes the redirections of a group before it runs a trap, so the descriptor is opened with `exec`. */
const defineMember = (codes: number): string =>
  [
    defineTransparent('konverge_pipe', `exec ${codes}>&1`),
    defineTransparent(
      'konverge_member',
      `konverge_position=$2; trap 'echo "$konverge_position $?" >&${codes}; exit 0' EXIT`,
    ),
  ].join('; ');

/**
 * Returns the code of the last member that has failed; 141 is that of SIGPIPE. It takes the number of members, and the
 * positions of those that may stop reading. A writer reports before its pipe closes, so a reader that reports first has
 * stopped early. Writers such as curl and xargs then give a code of their own, which is no failure either.
 */
const defineResult = [
  'konverge_result() ( konverge_count=$1 konverge_seen=0 konverge_closed=0',
  'shift',
  'IFS=" "',
  'konverge_partial=" $* "',
  'set -- "$konverge_count" 0 0',
  'while IFS=" " read -r konverge_from konverge_exit; do konverge_seen=$((konverge_seen + 1))',
  '[ "$konverge_from" -gt "$konverge_closed" ] || continue',
  'case $konverge_exit:$konverge_partial in 0:*" $konverge_from "*) konverge_closed=$konverge_from ;; esac',
  '[ "$konverge_from" = "$1" ] || { [ "$konverge_exit" != 141 ] && [ "${konverge_pipefail-}" != + ]; } || continue',
  '[ "$konverge_exit" = 0 ] || [ "$konverge_from" -lt "$2" ] || set -- "$1" "$konverge_from" "$konverge_exit"',
  'done',
  '[ "$konverge_seen" = "$1" ] || exit 1',
  'exit "$3" )',
].join('; ');

const pipefailOption = / ([-+])([a-zA-Z]*)o +pipefail\b/;

/** Lets `set +o pipefail` and `set -o pipefail` work in a shell without that option. */
function switchPipefail(text: string, command: Span): readonly Edit[] {
  const original = textOf(text, command);
  const [option, sign, letters] =
    (/^set(?: +[-+]?\w+)+$/.test(original) ? pipefailOption.exec(original) : undefined) ?? [];
  if (option === undefined) return [];

  // Without any option, `set` would print all variables.
  const rest = original.replace(option, letters === '' ? '' : ` ${sign}${letters}`);
  const others = /^set +[-+]/.test(rest) ? `${rest}; ` : '';
  return [
    { ...command, text: `{ konverge_pipefail=${sign}; command set ${sign}o pipefail 2>/dev/null || :; ${others}}` },
  ];
}

/** Otherwise a script that stopped with one of its `okCodes` would skip its other work, and count as a success. */
const showsEarlyStop = (text: string, { statements }: Outline): boolean =>
  !/\btrap\s[^\n]*\s(?:EXIT|0)\b/.test(text) &&
  !/^(?:(?:if|for|while|until|case|select|\{)\s|\()/.test(text.slice(statements.at(-1)));

/** One of `okCodes` is no success if the script has stopped with it before its last statement, and not by `exit`. */
function refuseEarlyOkCode(
  text: string,
  { statements, pipelines, commands }: Outline,
  okCodes: readonly number[],
): Addition {
  const accepted = okCodes.filter((code) => code !== 0);
  const last = statements.at(-1);
  if (accepted.length === 0 || last === undefined || statements.length === 1) return nothing;

  let failure = 1;
  while (accepted.includes(failure)) failure += 1;
  const message =
    'the script has stopped early with exit code $konverge_code; to go on, add || true to that statement, or set +e before it';
  const isMember = (command: Span): boolean =>
    pipelines.some(({ start, end }) => start <= command.start && command.end <= end);
  const exits = commands.filter((command) => /^exit(?:\s|$)/.test(textOf(text, command)) && !isMember(command));
  return {
    setup: [
      defineTransparent('konverge_end', 'konverge_ended=1'),
      'konverge_ended= konverge_code=',
      `trap 'konverge_code=$?; case $konverge_ended:$konverge_code in ${accepted.map((code) => `:${code}`).join(' | ')}) echo "${message}" >&2; exit ${failure} ;; esac' EXIT`,
    ],
    edits: [
      insert(last, 'konverge_end && :; '),
      ...exits.flatMap(({ start, end }) => [insert(start, '{ konverge_end && :; '), insert(end, '; }')]),
    ],
  };
}
