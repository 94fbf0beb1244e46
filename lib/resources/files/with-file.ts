import { withParts } from '../../script/joined-probes.ts';
import { lines, type Script, sh } from '../../script/sh.ts';
import type { AnyResource, PriorChanges, Probe, Resource, Writer } from '../contract.ts';
import { nonEmptyLines } from '../parse.ts';
import type { FileState } from './path-probe.ts';
import { pathQueryOf, pathScript } from './path-script.ts';

/** Precedes the output of the file's probe. */
export const fileSectionMarker = '--- file';

/** Combines a file's probe with an extra script. `parse` receives the file's state and the script's non-empty lines. */
export function probeWithFile<File, State>(
  { probe }: Pick<Resource<File>, 'probe'>,
  extra: Script,
  parse: (file: File, extraLines: readonly string[]) => State,
): Probe<State> {
  const section = sh`( ${extra}
) || exit
echo ${fileSectionMarker}`;
  const before = extra.kind ? withParts(section, [extra, `${fileSectionMarker}\n`]) : section;
  const query = pathQueryOf(probe.script);
  return {
    script: query === undefined ? lines(before, probe.script) : pathScript({ ...query, before }),
    parse(out) {
      const end = out.indexOf(`${fileSectionMarker}\n`);
      if (end === -1) return parse(probe.parse(out), []);
      const file = probe.parse(out.subarray(end + fileSectionMarker.length + 1));
      return parse(file, nonEmptyLines(out.toString('utf8', 0, end)));
    },
  };
}

/** Applies the file resource if it has changes. */
export async function applyFile(
  host: Writer,
  file: Resource<FileState> | undefined,
  state: FileState,
  prior: PriorChanges,
): Promise<void> {
  if (file !== undefined && file.diff(state, prior).length > 0) await file.apply(host, state, prior);
}

/** Returns the file's restart trigger, to be spread into the resource that wraps the file. */
export function pickRestartTrigger({ evidence }: Pick<AnyResource, 'evidence'>): Pick<AnyResource, 'evidence'> {
  return evidence === undefined ? {} : { evidence };
}
