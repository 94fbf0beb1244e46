import type { FlagSpec, FlagSpecs } from './arguments.ts';
import { playbookFlagGroups } from './flags.ts';

interface HelpPage {
  readonly usage: string;
  readonly description: string;
  /** Flags by section title. Empty sections are omitted. */
  readonly options: Readonly<Record<string, FlagSpecs>>;
  /** Text that follows the options. */
  readonly notes?: string;
  /** Indented lines for the "Exit codes" section. */
  readonly exitCodes?: string;
}

const descriptionColumn = 25;
const pageWidth = 80;

/** Renders a `--help` page. */
export function formatHelp({ usage, description, options, notes, exitCodes }: HelpPage): string {
  const sections = Object.entries(options)
    .filter(([, specs]) => Object.keys(specs).length > 0)
    .map(([title, specs]) => [title, ...Object.entries(specs).flatMap(formatFlag)].join('\n'));
  const paragraphs = [`Usage: ${usage}`, description, ...sections, notes, exitCodes && `Exit codes\n${exitCodes}`];
  return `${paragraphs.filter(Boolean).join('\n\n')}\n`;
}

function formatFlag([name, spec]: readonly [string, FlagSpec]): readonly string[] {
  const value = spec.type === 'string' ? ` ${spec.placeholder ?? name.toUpperCase()}` : '';
  const flag = `  ${spec.short === undefined ? '   ' : `-${spec.short},`} --${name}${value}`;
  const lines = wrap(spec.about ?? '', pageWidth - descriptionColumn);
  const first = flag.length + 2 <= descriptionColumn ? (lines.shift() ?? '') : '';
  return [
    (flag.padEnd(descriptionColumn) + first).trimEnd(),
    ...lines.map((line) => ' '.repeat(descriptionColumn) + line),
  ];
}

/** Splits text at spaces into lines of at most `width` characters. A longer word gets its own line. */
const wrap = (text: string, width: number): string[] =>
  text.match(new RegExp(`\\S.{0,${width - 1}}(?=\\s|$)|\\S+`, 'g')) ?? [];

/** Renders a playbook's `--help`. `command` is how the user starts the playbook. */
export function formatPlaybookHelp(
  playbook: string,
  customFlags: FlagSpecs = {},
  {
    command = `npx konverge ${playbook}`,
    description = 'Bring the hosts to the state that the playbook describes.',
  }: { readonly command?: string; readonly description?: string | undefined } = {},
): string {
  return formatHelp({
    usage: `${command} [options]`,
    description,
    options: { [`Options of ${playbook}`]: customFlags, ...playbookFlagGroups },
    exitCodes: `  0 success   1 unexpected error   2 a host failed
  3 invalid input, no host was contacted   4 a host was unreachable
  5 changes found with --exit-code   130 interrupted`,
  });
}
