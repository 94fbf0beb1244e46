import { randomBytes } from 'node:crypto';
import { badInput } from '../../core/errors.ts';
import { sh } from '../../script/sh.ts';
import type { Resource } from '../contract.ts';
import { type ExitCodeErrors, runWithExitCodes } from '../exit-codes.ts';
import { inspectPath, type PathState, parsePathState, typeChange } from './path-probe.ts';
import { absolutePath, parentDir, tempPathPrefix } from './paths.ts';
import { makeDirs } from './selinux.ts';

/**
 * A symbolic link to `target` (which need not exist), put in place by a rename. A regular file at the path is replaced,
 * a directory is refused. Missing parent folders are made, 0755.
 * @throws BadInput when `target` is empty or has more than one line
 */
export function symlink(path: string, target: string): Resource<PathState> {
  const at = absolutePath('symlink', path);
  if (target === '' || /[\n\0]/.test(target))
    throw badInput(`symlink ${path}: odd target ${JSON.stringify(target)}`, { fix: 'name one path' });
  return {
    kind: 'symlink',
    id: path,
    probe: { script: inspectPath(at), parse: (out) => parsePathState(out).state },
    diff(state) {
      if (state.type === 'absent') return [{ path: 'target', to: target }];
      if (state.type !== 'symlink') return [typeChange(state, `symlink to ${target}`)];
      return state.target === target ? [] : [{ path: 'target', from: state.target, to: target }];
    },
    async apply(host) {
      const temp = `${tempPathPrefix(at)}.${randomBytes(6).toString('hex')}`;
      const script = sh`
p=${at} d=${parentDir(at)} t=${temp}
[ -d "$d" ] || ${makeDirs(sh`"$d"`)} || exit 70
if [ -d "$p" ] && [ ! -h "$p" ]; then exit 69; fi
rm -f ${tempPathPrefix(at)}.*
trap 'rm -f "$t"' EXIT
ln -s -- ${target} "$t" && mv -fT "$t" "$p" || exit 71`;
      await runWithExitCodes(host, script, stagesOf(at), { what: `link ${at}` });
    },
  };
}

const stagesOf = (path: string): ExitCodeErrors => ({
  69: { message: `${path} is a directory`, fix: 'absent() with recursive removes it', touched: false },
  70: { message: `the folder ${parentDir(path)} cannot be made` },
  71: { message: `the link ${path} cannot be made`, touched: false },
});
