import { systemDirectory } from '../../compat/system-directory.ts';
import { badInput } from '../../core/errors.ts';
import { systemDirectories } from '../../schema/system-directories.ts';
import { sh } from '../../script/sh.ts';
import type { Resource } from '../contract.ts';
import { type ExitCodeErrors, runWithExitCodes } from '../exit-codes.ts';
import { statFormat } from './looking.ts';
import {
  chownAndChmod,
  formatOwnership,
  type OwnershipOptions,
  ownershipChanges,
  resolveOwnership,
} from './ownership.ts';
import { type Absent, inspectPath, type Node, parsePathState, typeChange } from './path-probe.ts';
import { absolutePath, parentDir } from './paths.ts';
import { makeDirs, restoreLabel } from './selinux.ts';

export type DirectoryState = Absent | Node | { readonly type: 'symlink'; readonly target: string };

/**
 * A directory with this mode (default 0755) and owner (default root:root), not its contents; missing parents are made,
 * 0755. A symlink that leads to a directory is that directory: data folders are often moved to another disk this way.
 * Anything else at the path is refused, and so is a link to a folder of the system.
 * @throws BadInput for a mode or owner on a folder of the system (`/etc`, `/var/lib`): others rely on its owner and mode
 */
export function directory(path: string, options: OwnershipOptions = {}): Resource<DirectoryState> {
  const at = absolutePath('directory', path);
  const isSystem = systemDirectories.has(at);
  if (isSystem && Object.values(options).some((value) => value !== undefined)) {
    throw badInput(`directory ${path}: this folder is the system's, and so are its owner and mode`, {
      fix: 'name a folder below it',
    });
  }
  const wish = resolveOwnership(options, 0o755);
  const resource: Resource<DirectoryState> = {
    kind: 'directory',
    id: path,
    probe: {
      // With the dot the shell is led through the link.
      script: sh`if [ -d ${at} ]; then stat -c ${statFormat} ${`${at}/.`}; exit; fi
${inspectPath(at)}`,
      parse: (out) => parsePathState(out).state,
    },
    diff(state) {
      if (state.type === 'absent') return [{ path: 'directory', to: formatOwnership(wish) }];
      return state.type === 'directory' ? ownershipChanges(state, wish) : [typeChange(state, 'directory')];
    },
    async apply(host) {
      const script = sh`
p=${at}
real=$(readlink -f "$p")
for each in ${[...systemDirectories]}; do
  if [ "$real" = "$each" ]; then exit 68; fi
done
if [ ! -d "$p" ]; then
  if [ -h "$p" ] || [ -e "$p" ]; then exit 69; fi
  ${makeDirs(sh`${parentDir(at)}`)} && mkdir -m 0700 "$p" || exit 70
  ${restoreLabel(sh`"$p"`)}
fi
${chownAndChmod(wish, sh`"$p/."`)} || exit 74`;
      await runWithExitCodes(host, script, stagesOf(at), { what: `make directory ${at}` });
    },
  };
  return isSystem ? systemDirectory(at, resource) : resource;
}

const stagesOf = (path: string): ExitCodeErrors => ({
  68: {
    message: `${path} leads to a folder of the system: its owner and mode are left alone`,
    fix: 'let the link lead to a folder of its own',
    touched: false,
  },
  69: {
    message: `${path} is there and is not a directory`,
    fix: 'look at what it is; absent() removes it',
    touched: false,
  },
  70: { message: `the directory ${path} cannot be made` },
  74: { message: `owner or mode of ${path} cannot be set` },
});
