import { type Script, sh } from '../../script/sh.ts';
import type { AnyResource, PriorChanges, Probe, Resource, Writer } from '../contract.ts';
import type { FileState } from './path-probe.ts';
import { batchedPathScript } from './path-probe.ts';

/** The state of a resource that consists of a file and additional state. */
export interface WithFile<State = FileState> {
  readonly file: State;
  /** The non-empty output lines of the additional script. */
  readonly extra: readonly string[];
}

/** Precedes the output of the file's probe. */
export const fileSectionMarker = '--- file';

/** Combines an additional script, which prints lines and runs in its own subshell, with a file's probe. */
export function probeWithFile<State>(
  { probe, evidence }: Pick<Resource<State>, 'probe' | 'evidence'>,
  extra: Script,
): Probe<WithFile<State>> {
  const script = sh`
( ${extra}
) || exit
echo ${fileSectionMarker}
( ${probe.script}
)`;
  const [path] = evidence?.paths ?? [];
  return {
    script: path === undefined ? script : batchedPathScript({ path, needsChecksum: true, script }),
    parse(out) {
      const end = out.indexOf(`${fileSectionMarker}\n`);
      const lines = out
        .toString('utf8', 0, end)
        .split('\n')
        .filter((line) => line !== '');
      return { file: probe.parse(out.subarray(end + fileSectionMarker.length + 1)), extra: lines };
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
