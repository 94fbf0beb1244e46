import { badInput } from '../../core/errors.ts';
import { systemDirectories } from '../../schema/system-directories.ts';
import { type Script, sh } from '../../script/sh.ts';
import { withBatchedWrite } from '../batched-write.ts';
import type { PriorChanges, Resource } from '../contract.ts';
import { evidenceOf } from '../evidence.ts';
import { type ExitCodeErrors, runWithExitCodes } from '../exit-codes.ts';
import { toManagePath } from '../needs-root.ts';
import { type Undo, undoneBy } from '../rollback/undo.ts';
import { kindWithTraits } from '../traits.ts';
import { withAccessNotes } from './access-notes.ts';
import { hasState } from './as-probed.ts';
import { withClaims } from './claims.ts';
import { undoCreation, undoOwnership } from './directory-undo.ts';
import { type EffectiveOwnership, effectiveOwnership, existing, namedOwnership } from './effective-ownership.ts';
import {
  formatOwnership,
  hasOwnership,
  type OwnershipOptions,
  ownershipChanges,
  resolveOwnership,
  updateOwnership,
} from './ownership.ts';
import { type PathState, pathProbe, typeChange } from './path-probe.ts';
import { absolutePath } from './paths.ts';
import { defineSafePath, enterParentOf, safePathErrors } from './safe-path.ts';
import { restoreLabel } from './selinux.ts';

/**
 * Manages a directory's mode and owner, but not its contents. A new one gets 0755 root:root, as do missing parents, and
 * an existing one keeps what is not named. Root's symlink to a directory is followed, because data directories are often moved to another
 * disk that way. Any other file type, or a symlink to a system directory, is refused.
 * A system directory such as `/opt` is only created if it is missing.
 * @throws BadInput if a mode or owner is set for a system directory, since other software relies on them
 * @example
 * ```ts
 * await ensure(directory('/srv/shop', { owner: 'shop', mode: 0o750 }));
 * ```
 */
export function directory(path: string, options: OwnershipOptions = {}): Resource<PathState> {
  const target = absolutePath('directory', path);
  const isSystem = systemDirectories.has(target);
  if (isSystem && Object.values(options).some((value) => value !== undefined)) {
    throw badInput(`directory ${path}: cannot manage the owner or mode of a system directory`, {
      fix: 'use a subdirectory, or attributes() if you mean to change this one',
    });
  }
  const initial = resolveOwnership(options, 0o755);
  const named = namedOwnership(options);
  const ownershipFor = (state: PathState, prior: PriorChanges): EffectiveOwnership =>
    effectiveOwnership({ ...named, defaultMode: initial.mode }, prior, existing(state, 'directory'));

  const resource: Resource<PathState> = {
    ...kindWithTraits('directory', { paths: 'manage', probesPath: true }),
    id: path,
    needsRoot: () => toManagePath(target, options),
    probe: withAccessNotes(pathProbe({ path: target, follow: true, parents: true }), target, initial),
    diff(state, prior) {
      if (state.type === 'absent')
        return [{ path: 'create directory', to: formatOwnership(ownershipFor(state, prior)) }];
      return state.type === 'directory'
        ? ownershipChanges(state, ownershipFor(state, prior))
        : [typeChange(state, 'directory')];
    },
    async apply(host, state, prior) {
      const script = applyScript(target, ownershipFor(state, prior));
      await runWithExitCodes(host, script, exitCodeErrors(target), { what: `create directory ${target}` });
    },
    // The mtime of a directory shows changes of its entries, which this resource does not manage.
    evidence: withClaims(evidenceOf(['directory', target, initial]), () => [
      { path: target, type: 'directory', followsLink: true, ...named },
    ]),
    ...undoneBy((state: PathState) => undoDirectory(target, state)),
  };
  if (isSystem) return systemDirectory(target, resource);

  return withBatchedWrite(resource, {
    path: target,
    describe(state, prior) {
      // A new owner or mode is set alone. It decides which links below are trusted, and which diffs are shown.
      if (state.type === 'directory') return { isAsProbed: hasState(target, state), isAlone: true };
      if (state.type !== 'absent') return undefined;

      return {
        isAsProbed: hasState(target, state),
        isConverged: hasOwnership(target, ownershipFor(state, prior)),
      };
    },
  });
}

/** Creates the directory if it is missing, and otherwise leaves its owner and mode as they are. */
const systemDirectory = (path: string, resource: Resource<PathState>): Resource<PathState> => ({
  ...resource,
  diff: (state, prior) => (state.type === 'directory' ? [] : resource.diff(state, prior)),
  async apply(host) {
    await host.run(sh`umask 022 && mkdir -p ${path}`, { what: `create directory ${path}` });
  },
});

/** Later changes are reverted first, so the files that they have added are gone by then. */
function undoDirectory(path: string, state: PathState): Undo {
  if (state.type === 'directory') return undoOwnership(path, state);
  const { snapshot, remove } = undoCreation(path);
  return { snapshot, revert: remove };
}

const applyScript = (path: string, desired: EffectiveOwnership): Script => sh`${defineSafePath()}
${enterParentOf(path, desired.owner)}
if [ ! -h "./$name" ] && [ ! -e "./$name" ]; then
  mkdir -m 0700 "./$name" || exit 70
  ${restoreLabel(sh`"$p"`)}
fi
enter_dir "$p" || exit
for system_dir in ${[...systemDirectories]}; do
  if [ "$PWD" = "$system_dir" ]; then exit 68; fi
done
${updateOwnership(desired, sh`.`)} || exit 74`;

const exitCodeErrors = (path: string): ExitCodeErrors => ({
  ...safePathErrors(path),
  68: {
    message: `${path} resolves to a system directory; its owner and mode were not changed`,
    statesImpact: true,
    fix: 'point the symlink at a dedicated directory',
    touched: false,
  },
  69: {
    message: `${path} exists and is not a directory`,
    fix: 'inspect the path, then move it or remove it with absent()',
    touched: false,
  },
  70: { message: `cannot create directory ${path}` },
  74: { message: `cannot set the owner or mode of ${path}` },
});
