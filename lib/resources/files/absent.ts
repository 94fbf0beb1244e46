import { badInput } from '../../core/errors.ts';
import { isCalledByBuiltIn } from '../../core/stack.ts';
import { type Script, sh } from '../../script/sh.ts';
import { withBatchedWrite } from '../batched-write.ts';
import type { Resource } from '../contract.ts';
import { evidenceOf } from '../evidence.ts';
import { type ExitCodeErrors, runWithExitCodes } from '../exit-codes.ts';
import { toRemove } from '../needs-root.ts';
import { undoneBy } from '../rollback/undo.ts';
import { kindWithTraits } from '../traits.ts';
import { hasState } from './as-probed.ts';
import { withClaims } from './claims.ts';
import { describeType, isMissing, type PathState, pathProbe } from './path-probe.ts';
import { absolutePath, baseName, parentDir } from './paths.ts';
import { removal } from './removal.ts';
import { defineSafePath, safePathErrors } from './safe-path.ts';

export interface AbsentOptions {
  /** Removes a directory with its contents. By default, only an empty directory is removed. */
  readonly recursive?: boolean;
}

/**
 * Removes a path. A symlink is removed without its target. Nothing is removed if there is a mount at or below the path.
 * @throws BadInput for `/`, and for a recursive removal of a top-level directory
 * @example
 * ```ts
 * await ensure(absent('/etc/nginx/sites-enabled/default'), absent('/srv/old', { recursive: true }));
 * ```
 */
export function absent(path: string, { recursive = false }: AbsentOptions = {}): Resource<PathState> {
  const target = absolutePath('absent', path);
  if (target === '/' || (recursive && target.lastIndexOf('/') === 0)) {
    throw badInput(`absent ${path}: refusing to remove a top-level directory`, { fix: 'specify the paths inside it' });
  }

  // Built-in roles reload systemd themselves.
  const isUnitFile = unitFiles.test(target) && !isCalledByBuiltIn();
  const resource: Resource<PathState> = {
    // A removed file has no modification time, so it needs a stamp.
    ...kindWithTraits('absent', { paths: 'remove', needsStamp: true, probesPath: true, alternates: true }),
    id: path,
    needsRoot: () => toRemove(target),
    probe: pathProbe({ path: target }),
    diff(state) {
      if (isMissing(state)) return [];
      return [state.type === 'absent' ? { path: 'remove, if it exists' } : { path: 'path', from: describeType(state) }];
    },
    async apply(host) {
      const script = isUnitFile ? withReload(applyScript(target, recursive)) : applyScript(target, recursive);
      await runWithExitCodes(host, script, exitCodeErrors(target), { what: `remove ${target}` });
    },
    evidence: withClaims(evidenceOf(['absent', target], [target]), () => [
      { path: target, type: 'absent', below: () => ({ type: 'absent' }) },
    ]),
  };

  if (isUnitFile) return { ...resource, ...undoneBy(() => ({ load: reloadSystemd })) };

  return withBatchedWrite(resource, {
    path: target,
    redirects: true,
    // The removal of a tree may take any time.
    describe: (state) => (state.type === 'directory' ? undefined : { isAsProbed: hasState(target, state) }),
  });
}

const applyScript = (path: string, recursive: boolean): Script => sh`${defineSafePath()}
${removal}
enter_dir ${parentDir(path)} || case $? in 67) exit 67 ;; *) exit 0 ;; esac
p=./${baseName(path)}
if [ -h "$p" ]; then rm -f "$p" || exit 71; exit; fi
${recursive ? sh`remove_tree "$p"; exit` : sh``}
unmounted "$p" || exit
if [ -d "$p" ]; then rmdir "$p" || exit 70; else rm -f "$p" || exit 71; fi`;

/** systemd keeps the settings of a removed file until it is reloaded. That stops no unit. */
const unitFiles = /^(\/etc|\/run|\/lib|\/usr\/lib|\/usr\/local\/lib)\/systemd\/system\//;

/** systemd does not run while an image is built. */
const reloadSystemd = sh`systemctl daemon-reload || [ ! -d /run/systemd/system ]`;

const withReload = (script: Script): Script => sh`( ${script}
) || exit
${reloadSystemd} || exit 72`;

const exitCodeErrors = (path: string): ExitCodeErrors => ({
  ...safePathErrors(path),
  68: {
    message: `${path} resolves to a top-level directory; nothing was removed`,
    fix: "remove the symlink in the path, or remove the directory's entries individually",
    touched: false,
  },
  69: { message: `there is a mount at or below ${path}; nothing was removed`, fix: 'unmount it first', touched: false },
  70: { message: `cannot remove directory ${path}`, fix: 'set recursive: true to remove its contents', touched: false },
  71: { message: `cannot remove ${path}` },
  72: {
    message: `${path} was removed, but systemd was not reloaded`,
    fix: 'run systemctl daemon-reload on the host',
    touched: true,
  },
});
