import { badInput, refused } from '../../core/errors.ts';
import { omitUndefined } from '../../core/objects.ts';
import { systemDirectories } from '../../schema/system-directories.ts';
import { lines, type Script, sh } from '../../script/sh.ts';
import type { Change, Probe, Resource } from '../contract.ts';
import { evidenceOf } from '../evidence.ts';
import { type ExitCodeErrors, runWithExitCodes } from '../exit-codes.ts';
import { toManagePath } from '../needs-root.ts';
import { kindWithTraits } from '../traits.ts';
import { withAccessNotes } from './access-notes.ts';
import { type PathClaim, withClaims } from './claims.ts';
import {
  chmodArgument,
  chownArgument,
  formatMode,
  type OwnershipOptions,
  ownershipChanges,
  updateOwnership,
  validateOwnership,
  withSearchBits,
} from './ownership.ts';
import { isUnreadable, type Node, type PathState, pathProbe } from './path-probe.ts';
import { absolutePath } from './paths.ts';
import { defineSafePath, safePathErrors } from './safe-path.ts';
import { probeWithFile } from './with-file.ts';

export interface AttributesOptions {
  /** The permission bits as an octal number, such as 0o640. */
  readonly mode?: number;
  /** Permission bits to take away, such as 0o022 for `chmod go-w`. The others stay. */
  readonly clearMode?: number;
  /** A name or numeric id. */
  readonly owner?: string;
  readonly group?: string;
  /** Includes the files and directories below the path, on the same file system. Symlinks are skipped. */
  readonly recursive?: boolean;
  /** With `recursive`: the mode of directories. Default: `mode`, with `x` where it has `r`. */
  readonly directoryMode?: number;
  /** Does nothing if the path is missing. By default, that is an error. */
  readonly ifExists?: boolean;
}

export interface AttributesState {
  readonly path: PathState;
  /** With `recursive`: how many entries below the path differ. */
  readonly differing: number;
}

/**
 * Sets the mode, owner or group of an existing path of any type, including a system directory. What is not named stays
 * as it is. Root's symlink is followed.
 * @throws BadInput if nothing is to be set, and for a recursive owner or mode in a system directory
 * @example
 * ```ts
 * await ensure(attributes('/etc/shadow', { mode: 0o640, group: 'shadow' }));
 * ```
 */
export function attributes(path: string, options: AttributesOptions): Resource<AttributesState> {
  const target = absolutePath('attributes', path);
  checkOptions(path, target, options);
  return {
    ...kindWithTraits('attributes', { paths: 'manage' }),
    id: path,
    needsRoot: () => toManagePath(target, options),
    probe: withAccessNotes(attributesProbe(target, options), target, options),
    diff({ path: node, differing }) {
      if (!exists(node))
        return options.ifExists === true && !isUnreadable(node) ? [] : [{ path: `set ${describe(options)}` }];
      const below: Change = {
        path: `set ${describe(options)} on ${differing} ${differing === 1 ? 'entry' : 'entries'} below`,
      };
      return [...ownershipChanges(node, desiredFor(node, options)), ...(differing > 0 ? [below] : [])];
    },
    async apply(host, { path: node, differing }) {
      if (!exists(node))
        throw refused(`${target} does not exist`, { fix: 'create it first, or set ifExists: true', touched: false });
      const script = applyScript(target, node, options, differing > 0);
      await runWithExitCodes(host, script, exitCodeErrors(target), {
        what: `chown and chmod ${target}`,
        timeout: 3600,
      });
    },
    // Neither chown nor chmod changes the mtime.
    evidence: withClaims(evidenceOf(['attributes', target, describe(options), options.recursive === true]), () => [
      claimFor(target, options),
    ]),
  };
}

function claimFor(path: string, options: AttributesOptions): PathClaim {
  const { mode, clearMode, owner, group, recursive = false, ifExists = false } = options;
  const facts = { mode, clearMode, owner, group, directoryMode: recursive ? directoryModeOf(options) : undefined };
  return {
    path,
    followsLink: true,
    ...facts,
    type: ifExists ? undefined : 'existing',
    below: recursive ? () => facts : undefined,
  };
}

/** The probe follows links, so it reports only one that dangles. */
const exists = (state: PathState): state is Node => state.type !== 'absent' && state.type !== 'symlink';

function checkOptions(path: string, target: string, options: AttributesOptions): void {
  const { mode, clearMode, directoryMode, recursive = false } = options;
  const reject = (problem: string, fix: string): Error => badInput(`attributes ${path}: ${problem}`, { fix });
  validateOwnership(options);
  validateOwnership({ mode: clearMode });
  validateOwnership({ mode: directoryMode });
  if (describe(options) === '' || clearMode === 0)
    throw reject('there is nothing to set', 'set mode, clearMode, owner or group');
  if (clearMode !== undefined && (mode ?? directoryMode) !== undefined)
    throw reject('clearMode cannot be combined with a mode', 'remove one of them');
  if (directoryMode !== undefined && !recursive) throw reject('directoryMode needs recursive', 'use mode');
  if (recursive && systemDirectories.has(target) && isSweeping(options))
    throw reject(
      'refusing to give everything in a system directory one owner or mode',
      'use a subdirectory, or clearMode',
    );
}

const isSweeping = ({ mode, directoryMode, owner, group }: AttributesOptions): boolean =>
  (mode ?? directoryMode ?? owner ?? group) !== undefined;

/** Returns `mode 0640, owner ada`. */
function describe({ mode, directoryMode, clearMode, owner, group }: AttributesOptions): string {
  const values = { mode, 'directory mode': directoryMode, 'mode without': clearMode, owner, group };
  return Object.entries(omitUndefined(values))
    .map(([name, value]) => `${name} ${typeof value === 'number' ? formatMode(value) : value}`)
    .join(', ');
}

const directoryModeOf = ({ mode, directoryMode }: AttributesOptions): number | undefined =>
  directoryMode ?? (mode === undefined ? undefined : withSearchBits(mode));

function desiredFor(node: Node, options: AttributesOptions): OwnershipOptions {
  const { owner, group, clearMode, recursive = false } = options;
  if (clearMode !== undefined) return { owner, group, mode: node.mode & ~clearMode };
  return { owner, group, mode: recursive && node.type === 'directory' ? directoryModeOf(options) : options.mode };
}

/** A command with its argument, and the find(1) tests for the entries that need it. */
interface Pass {
  readonly tests: readonly string[];
  readonly command: readonly string[];
}

function passesOf(options: AttributesOptions): readonly Pass[] {
  const { owner, group, mode, clearMode } = options;
  const either = ['(', '-type', 'f', '-o', '-type', 'd', ')'];
  const matching = [
    ...(owner === undefined ? [] : ['-user', owner]),
    ...(group === undefined ? [] : ['-group', group]),
  ];
  const setMode = (type: string, bits: number | undefined): readonly Pass[] =>
    bits === undefined
      ? []
      : [{ tests: ['-type', type, '!', '-perm', formatMode(bits)], command: ['chmod', chmodArgument(bits)] }];
  return [
    ...(matching.length === 0
      ? []
      : [{ tests: [...either, '!', '(', ...matching, ')'], command: ['chown', chownArgument(options)] }]),
    ...setMode('f', mode),
    ...setMode('d', directoryModeOf(options)),
    ...(clearMode === undefined
      ? []
      : [{ tests: [...either, '-perm', `/${formatMode(clearMode)}`], command: ['chmod', symbolicRemoval(clearMode)] }]),
  ];
}

const symbolicBits = ['u-s', 'g-s', 'o-t', 'u-r', 'u-w', 'u-x', 'g-r', 'g-w', 'g-x', 'o-r', 'o-w', 'o-x'];

/** Returns `g-w,o-w` for 0o022. */
const symbolicRemoval = (bits: number): string => symbolicBits.filter((_, i) => (bits & (0o4000 >> i)) !== 0).join(',');

function attributesProbe(target: string, options: AttributesOptions): Probe<AttributesState> {
  const probe = pathProbe({ path: target, follow: true });
  if (options.recursive !== true)
    return { script: probe.script, parse: (out) => ({ path: probe.parse(out), differing: 0 }) };
  const tests = passesOf(options).flatMap((pass, i) => [...(i === 0 ? [] : ['-o']), ...pass.tests]);
  // find rejects a user or group that does not exist yet. Everything differs then.
  const count = sh`${defineSafePath()}
enter_dir ${target} 2>/dev/null || exit 0
set -- \( ${tests} \)
find . -maxdepth 0 "$@" >/dev/null 2>&1 || set -- ! -type l
find . -xdev -mindepth 1 "$@" -print0 | tr -cd '\000' | wc -c`;
  return probeWithFile({ probe }, count, (path, [differing]) => ({ path, differing: Number(differing ?? 0) }));
}

/**
 * Runs `COMMAND ARGUMENT ./NAME…` in the directory that find(1) holds. Where another user could replace an entry with a
 * link, each is opened and verified first.
 */
const changeEntries = (): Script => sh`${defineSafePath()}
command=$1 argument=$2; shift 2
cd -P /proc/self/cwd && dir=$(stat -c '%f %u %g' .) || exit
if is_private $dir; then exec "$command" -- "$argument" "$@"; fi
for entry; do
  entry=\${entry#./}
  if [ -d "./$entry" ]; then (cd_real "./$entry" "\${PWD%/}/$entry" && "$command" -- "$argument" .)
  else open_file "$entry" $dir && "$command" -- "$argument" "$file"; fi || exit
done`;

const requireExecdir = sh`find . -maxdepth 0 -type f -execdir true {} + 2>/dev/null || exit 76`;

// With -depth, a directory is handed over after its entries, which until then need no verification.
function applyScript(target: string, node: Node, options: AttributesOptions, isBelowDiffering: boolean): Script {
  const passes = (isBelowDiffering ? passesOf(options) : []).map(
    ({ tests, command }) =>
      sh`find . -xdev -depth -mindepth 1 ${tests} -execdir sh -c "$change" sh ${command} {} + || exit 75`,
  );
  const desired = desiredFor(node, options);
  const isDiffering = ownershipChanges(node, desired).length > 0;
  const refuseSystem = sh`for dir in ${[...systemDirectories]}; do [ "$PWD" != "$dir" ] || exit 68; done`;
  const open = {
    directory: sh`enter_dir ${target} && file=.`,
    file: sh`enter_parent ${target} && open_file "$entry"`,
    'device, socket or pipe': sh`enter_parent ${target} && file=./$entry &&
  { is_private $(stat -c '%f %u %g' .) || distrust "$entry" 'is a special file in a directory that other users can write to'; }`,
  };
  return sh`${defineSafePath()}
${open[node.type]} || exit
${node.type === 'directory' && options.recursive === true && isSweeping(options) ? refuseSystem : sh``}
${passes.length === 0 ? sh`` : lines(requireExecdir, sh`change=${changeEntries().text}`, ...passes)}
${isDiffering ? updateOwnership(desired, sh`"$file"`) : sh`:`} || exit 74`;
}

function exitCodeErrors(path: string): ExitCodeErrors {
  const replaced = { message: `${path} was removed or replaced by another process`, fix: 'run again', touched: false };
  return {
    ...safePathErrors(path),
    68: {
      message: `${path} resolves to a system directory; nothing was changed`,
      fix: 'point the symlink at a dedicated directory',
      touched: false,
    },
    69: replaced,
    70: replaced,
    74: { message: `cannot set the owner or mode of ${path}` },
    75: { message: `cannot set the owner or mode of everything below ${path}` },
    76: { message: 'recursive needs find -execdir, which this host lacks', fix: 'install findutils', touched: false },
  };
}
