import { parseBoolean } from '../checks/rules.ts';

/** The flags of a running Go program. A flag that is repeated has its last value, unless it is a list. */
export interface CommandLine {
  /** Returns undefined if the flag is missing or empty. */
  text(name: string): string | undefined;
  /** Returns undefined if the flag is missing. */
  boolean(name: string): boolean | undefined;
  /** Returns the comma-separated items of every occurrence. */
  list(name: string): readonly string[];
}

interface Occurrence {
  readonly name: string;
  /** The text after `=`. */
  readonly inline: string | undefined;
  /** The following argument, which is the value of a flag without `=` unless the flag is a boolean. */
  readonly next: string | undefined;
}

/** Parses the arguments after the program's name. Kubernetes' components treat `_` in a flag's name as `-`. */
export function parseCommandLine(args: readonly string[]): CommandLine {
  const flags = args.includes('--') ? args.slice(0, args.indexOf('--')) : args;
  const occurrences = flags.flatMap((arg, i): readonly Occurrence[] => {
    const [, name, inline] = /^--?([^=]+)(?:=(.*))?$/s.exec(arg) ?? [];
    return name === undefined ? [] : [{ name: name.replaceAll('_', '-'), inline, next: flags[i + 1] }];
  });
  const find = (name: string): readonly Occurrence[] => occurrences.filter((flag) => flag.name === name);
  const values = (name: string): readonly string[] => find(name).map(({ inline, next }) => inline ?? next ?? '');
  return {
    text: (name) => values(name).at(-1) || undefined,
    boolean(name) {
      const flag = find(name).at(-1);
      return flag && parseBoolean(flag.inline ?? 'true');
    },
    list: (name) =>
      values(name)
        .flatMap((value) => value.split(','))
        .map((item) => item.trim())
        .filter(Boolean),
  };
}
