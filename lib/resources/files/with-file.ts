import { type Script, sh } from '../../script/sh.ts';
import type { PriorChanges, Probe, Resource, RestartTrigger, Writer } from '../contract.ts';
import type { FileState } from './file-state.ts';
import { lookingAt } from './looking.ts';

/** What is known of a resource that is a file and something more. */
export interface WithFile<State = FileState> {
  readonly file: State;
  /** what the other questions printed, line by line */
  readonly more: readonly string[];
}

/** Stands before what the file's own probe prints. */
export const fileSectionMarker = '--- file';

/** Asks `more` (which prints lines, in a subshell of its own) and then the file's own question. */
export function probeWithFile<State>(
  { probe, evidence }: Pick<Resource<State>, 'probe' | 'evidence'>,
  more: Script,
): Probe<WithFile<State>> {
  const script = sh`
( ${more}
) || exit
echo ${fileSectionMarker}
( ${probe.script}
)`;
  const [path] = evidence?.paths ?? [];
  return {
    script: path === undefined ? script : lookingAt({ path, isSummed: true, script }),
    parse(out) {
      const end = out.indexOf(`${fileSectionMarker}\n`);
      const lines = out
        .toString('utf8', 0, end)
        .split('\n')
        .filter((line) => line !== '');
      return { file: probe.parse(out.subarray(end + fileSectionMarker.length + 1)), more: lines };
    },
  };
}

/** Applies the file alone, where it differs. */
export async function applyFile(
  host: Writer,
  file: Resource<FileState> | undefined,
  state: FileState,
  seen: PriorChanges,
): Promise<void> {
  if (file !== undefined && file.diff(state, seen).length > 0) await file.apply(host, state, seen);
}

/** The file's evidence, as the spread part of a resource that is more than the file. */
export function evidenceOf({ evidence }: { readonly evidence?: RestartTrigger }): {
  readonly evidence?: RestartTrigger;
} {
  return evidence === undefined ? {} : { evidence };
}
