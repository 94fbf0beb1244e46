import { formatSections } from '../../lib/script/sections.ts';

/** A probe's output, or that of each of its sections. Undefined makes the host unreachable. */
type Output = string | Readonly<Record<string, string>> | undefined;

export type ProbeOutputs = Readonly<Record<string, Output | ((host: string, script: string) => Output)>>;

export const probeName = (script: string): string | undefined => /^\s*# probe (\S+)$/m.exec(script)?.[1];

/** Returns an `answer` for `fakeHosts` that selects the output by the probe's name, and fails on any other probe. */
export const answerByName =
  (outputs: ProbeOutputs, down: readonly string[] = []) =>
  (host: string, script: string): string | undefined => {
    if (down.includes(host)) return undefined;
    if (script === '') return '';
    const name = probeName(script);
    if (name === undefined || !Object.hasOwn(outputs, name)) {
      throw new Error(`${host} has no output for the probe ${name ?? `without a name:\n${script}`}`);
    }
    const entry = outputs[name];
    const output = typeof entry === 'function' ? entry(host, script) : entry;
    return typeof output === 'object' ? formatSections(output) : output;
  };

/** A stub for the probe `dry-runs`. With a `message`, the requests whose path ends with `suffix` get status 500. */
export const answerDryRuns =
  (suffix = '', message?: string) =>
  (_host: string, script: string): string =>
    [...script.matchAll(/(\S+)\?dryRun=All/g)]
      .map(([, path]) => (message && path?.endsWith(suffix) ? `${JSON.stringify({ message })}\n#500\n` : '#201\n'))
      .join('');
