import { randomBytes } from 'node:crypto';
import { badInput } from '../../core/errors.ts';
import { type Script, sh } from '../../script/sh.ts';
import { rootStateDir, statePath } from '../../script/state-dir.ts';
import { withBatchedWrite } from '../batched-write.ts';
import type { Resource } from '../contract.ts';
import { evidenceOf } from '../evidence.ts';
import { type ExitCodeErrors, runWithExitCodes } from '../exit-codes.ts';
import { toRemove } from '../needs-root.ts';
import { withExistence } from '../subjects/existence.ts';
import { kindWithTraits } from '../traits.ts';
import { hasState } from './as-probed.ts';
import { withClaims } from './claims.ts';
import { type PathState, pathProbe, typeChange } from './path-probe.ts';
import { absolutePath, baseName, parentDir, tempPathPrefix } from './paths.ts';
import { defineSafePath, defineTempFiles, enterParentOf, safePathErrors } from './safe-path.ts';
import { copiesDir, defineTakeover } from './takeover.ts';

/**
 * Atomically creates a symlink to `target`, which need not exist. A regular file at the path is replaced, and
 * copied to /var/lib/konverge/replaced unless it is empty or a package's default. A directory is refused.
 * Missing parent directories are created with mode 0755.
 * @throws BadInput if `target` is empty or contains a line break
 * @example
 * ```ts
 * await ensure(symlink('/srv/shop/current', 'releases/1.4.2'));
 * ```
 */
export function symlink(path: string, target: string): Resource<PathState> {
  const linkPath = absolutePath('symlink', path);
  if (target === '' || /[\n\0]/.test(target))
    throw badInput(`symlink ${path}: ${JSON.stringify(target)} is not a valid target`, {
      fix: 'use a non-empty path on one line',
    });

  const resource: Resource<PathState> = {
    ...kindWithTraits('symlink', { paths: 'write', probesPath: true }),
    id: path,
    needsRoot: () => toRemove(linkPath),
    probe: pathProbe({ path: linkPath }),
    diff(state) {
      if (state.type === 'absent') return [{ path: 'create symlink', to: target }];
      if (state.type !== 'symlink') return [typeChange(state, `symlink to ${target}`)];
      return state.target === target ? [] : [{ path: 'target', from: state.target, to: target }];
    },
    async apply(host, state) {
      const script = applyScript(linkPath, target, state.type === 'file' ? keepCopy(linkPath) : sh``);
      const { stdout } = await runWithExitCodes(host, script, exitCodeErrors(linkPath), { what: `link ${linkPath}` });
      const [, copy] = /^kept (.+)$/m.exec(stdout.toString()) ?? [];
      if (copy !== undefined) host.note?.(`the previous ${linkPath} is kept as ${copy}`, 'takeover');
    },
    evidence: withClaims(evidenceOf(['symlink', linkPath, target], [linkPath]), () => [
      { path: linkPath, type: 'symlink', content: target },
    ]),
  };

  withExistence(resource, ({ type }) => type !== 'absent');
  return withBatchedWrite(resource, {
    path: linkPath,
    redirects: true,
    // The copy of a file may take any time.
    describe: (state) => (state.type === 'file' ? undefined : { isAsProbed: hasState(linkPath, state) }),
  });
}

/** Copies the file `./$name` under the name that `takeover` would give it, and prints `kept COPY`. */
const keepCopy = (path: string): Script => sh`${defineTakeover()}
if [ -s "./$name" ] && [ ! -h "./$name" ]; then
  open_file "$name" || exit
  sum=$(sha256sum <"$file") || exit 72
  if ! is_package_default ${path} "\${sum%% *}" 2>/dev/null; then
    copy=$(name_copy ${statePath(copiesDir)} ${path})
    (umask 022 && mkdir -p ${statePath(rootStateDir)} && umask 077 && mkdir -p "\${copy%/*}") &&
      cp -pL "$file" "$copy.part" && sync -d "$copy.part" && mv -f "$copy.part" "$copy" || { rm -f "$copy.part"; exit 72; }
    printf 'kept %s\n' "$copy"
  fi
fi`;

function applyScript(path: string, target: string, beforeReplacing: Script): Script {
  const prefix = baseName(tempPathPrefix(path));
  return sh`${defineSafePath()}
${defineTempFiles()}
${enterParentOf(path)}
temp=${`${prefix}.${randomBytes(6).toString('hex')}`}
if [ -d "./$name" ] && [ ! -h "./$name" ]; then exit 69; fi
${beforeReplacing}
remove_temp ${prefix}.*
trap 'remove_temp "$temp"' EXIT
ln -sT -- ${target} "./$temp" && mv -fT "./$temp" "./$name" || exit 71`;
}

const exitCodeErrors = (path: string): ExitCodeErrors => ({
  ...safePathErrors(path),
  69: { message: `${path} is a directory`, fix: 'remove it with absent() and recursive: true', touched: false },
  70: { message: `cannot create directory ${parentDir(path)}` },
  72: { message: `cannot copy ${path} to ${copiesDir}; the file is unchanged`, statesImpact: true, touched: false },
  71: { message: `cannot create symlink ${path}`, touched: false },
});
