import { badInput } from '../../core/errors.ts';
import { sh } from '../../script/sh.ts';
import type { Resource } from '../contract.ts';
import { type ExitCodeErrors, runWithExitCodes } from '../exit-codes.ts';
import { describeType, inspectPath, type PathState, parsePathState } from './path-probe.ts';
import { absolutePath } from './paths.ts';
import { removal } from './removal.ts';

export interface AbsentOptions {
  /** a directory goes with all that is in it; without this only an empty one goes */
  readonly recursive?: boolean;
}

/**
 * Nothing at that path. A symlink goes, what it leads to stays. Nothing is removed when something is mounted at or below it.
 * @throws BadInput for a recursive removal of `/` or of a folder directly below it
 */
export function absent(path: string, { recursive = false }: AbsentOptions = {}): Resource<PathState> {
  const at = absolutePath('absent', path);
  if (at === '/' || (recursive && at.lastIndexOf('/') === 0)) {
    throw badInput(`absent ${path}: a whole top-level folder is never removed`, {
      fix: 'name what is to go in it',
    });
  }
  return {
    kind: 'absent',
    id: path,
    probe: { script: inspectPath(at), parse: (out) => parsePathState(out).state },
    diff: (state) => (state.type === 'absent' ? [] : [{ path: 'path', from: describeType(state) }]),
    async apply(host) {
      const script = sh`
${removal}
p=${at}
if [ -h "$p" ]; then rm -f "$p" || exit 71; exit; fi
${recursive ? sh`remove_tree "$p"; exit` : sh``}
unmounted "$p" || exit
if [ -d "$p" ]; then rmdir "$p" || exit 70; else rm -f "$p" || exit 71; fi`;
      await runWithExitCodes(host, script, stagesOf(at), { what: `remove ${at}` });
    },
  };
}

const stagesOf = (path: string): ExitCodeErrors => ({
  68: {
    message: `${path} leads to a top-level folder: nothing was removed`,
    fix: 'remove the link that leads there, or what is in the folder, one by one',
    touched: false,
  },
  69: {
    message: `something is mounted at or below ${path}: nothing was removed`,
    fix: 'unmount it first',
    touched: false,
  },
  70: {
    message: `${path} is a directory that cannot be removed as it is`,
    fix: 'recursive: true removes its contents',
    touched: false,
  },
  71: { message: `${path} cannot be removed` },
});
