import { posix } from 'node:path';
import { lines, sh } from '../../script/sh.ts';
import type { Probe, Resource } from '../contract.ts';
import { absent } from '../files/absent.ts';
import type { PathState } from '../files/path-probe.ts';
import { baseName, parentDir } from '../files/paths.ts';
import { pickRestartTrigger, probeWithFile } from '../files/with-file.ts';
import { findingsAfter } from '../findings.ts';
import { onlyRootCan } from '../needs-root.ts';
import { readFields } from '../parse.ts';
import { fileSubject } from '../subjects/subject.ts';
import { kindWithTraits } from '../traits.ts';
import { undoneWithReload } from './unit.ts';
import { checkUnitName, isTemplate, unitDir, unitFileName, unitPath } from './unit-name.ts';

export interface UnitAbsentOptions {
  /** Removes only the drop-in NAME.d/DROPIN.conf. The unit keeps running. */
  readonly dropIn?: string;
}

export interface UnitAbsentState {
  readonly hasFile: boolean;
  /** True if systemd has the file in memory, whether or not it still exists. */
  readonly isLoaded: boolean;
  /** The units to stop. A template may have several. */
  readonly active: readonly string[];
  /** The symlinks that enable the unit, and its aliases. */
  readonly links: readonly string[];
  /** Another file that defines the unit, such as that of a package. */
  readonly otherFile: string | undefined;
}

/**
 * Stops and disables a unit, or all instances of a template, and removes /etc/systemd/system/NAME. If that file only
 * overrides the unit of a package, the unit stays enabled and running.
 * @example
 * ```ts
 * await ensure(unitAbsent('worker.service'), unitAbsent('nginx.service', { dropIn: 'limits' }));
 * ```
 */
export function unitAbsent(name: string, { dropIn }: UnitAbsentOptions = {}): Resource<UnitAbsentState> {
  checkUnitName(name, dropIn);
  const path = unitPath(name, dropIn);
  const unitFile = absent(path);

  return {
    // Restoring the file of a stopped unit would not undo the change.
    ...kindWithTraits('unitAbsent', {
      ...(dropIn !== undefined && { paths: 'remove' }),
      needsStamp: true,
      absentSubjects: [fileSubject(path)],
    }),
    ...(dropIn !== undefined && undoneWithReload),
    id: unitFileName(name, dropIn),
    needsRoot: onlyRootCan('remove system units'),
    probe: {
      ...tracesProbe(name, unitFile, dropIn !== undefined),
      notes: ({ otherFile }) =>
        otherFile === undefined ? [] : [`${otherFile} still defines ${name}; to stop and disable it, use service()`],
      noteId: () => 'unit-still-defined',
    },
    diff: ({ hasFile, isLoaded, active, links, otherFile }) => [
      ...active.map((unit) => ({ path: `stop ${unit}` })),
      ...(links.length === 0 ? [] : [{ path: otherFile === undefined ? 'disable' : `enable ${otherFile} instead` }]),
      ...(hasFile ? [{ path: `remove ${path}` }] : []),
      ...(isLoaded && !hasFile ? [{ path: 'reload systemd (the removed file is still loaded)' }] : []),
    ],
    async apply(host, { hasFile, active, links, otherFile }) {
      // The unit stops first, while systemd still knows its ExecStop=.
      const script = lines(
        active.length === 0 ? sh`` : sh`systemctl stop -- ${active} || exit`,
        ...links.map((link) =>
          otherFile === undefined ? sh`rm -f ${link} || exit` : sh`ln -sfn ${otherFile} ${link} || exit`,
        ),
        hasFile ? sh`rm -f ${path} || exit` : sh``,
        dropIn === undefined ? sh`` : sh`rmdir ${parentDir(path)} 2>/dev/null`,
        sh`systemctl daemon-reload || ${isWithoutSystemd} || exit`,
        (dropIn ?? otherFile) === undefined ? sh`systemctl reset-failed -- ${toPattern(name)} 2>/dev/null || :` : sh``,
      );
      await host.run(script, { what: `remove ${path}` });
    },
    ...pickRestartTrigger(unitFile),
  };
}

/** As in the build of an image, where units are only files. */
const isWithoutSystemd = sh`[ ! -d /run/systemd/system ]`;

const toPattern = (name: string): string => (isTemplate(name) ? name.replace('@', '@*') : name);

/** The directories of packages, in the order of systemd.unit(5). */
const packageDirs = ['/usr/local/lib', '/usr/lib', '/lib'].map((dir) => `${dir}/systemd/system`);

function tracesProbe(name: string, unitFile: Resource<PathState>, isDropIn: boolean): Probe<UnitAbsentState> {
  const path = unitFile.id;
  const script = sh`
for path in ${packageDirs.map((dir) => `${dir}/${name}`)}; do [ ! -e "$path" ] || printf 'other %s\n' "$path"; done
find ${unitDir} /run/systemd/system -maxdepth 2 -type l -printf 'link %p\t%l\n' 2>/dev/null
shown=$(systemctl show -p Id,LoadState,ActiveState,FragmentPath,DropInPaths -- ${toPattern(name)}) || ${isWithoutSystemd} || exit
printf '%s\n' "$shown" | sed 's/^$/--/'`;

  const isOwnName = (other = ''): boolean => (isTemplate(name) ? other.replace(/@.*\./, '@.') : other) === name;
  return probeWithFile(unitFile, script, (file, rows) => {
    const units = rows
      .join('\n')
      .split('\n--\n')
      .map((block) => readFields(block.split('\n'), '='));
    if (isDropIn) {
      const isLoaded = units.some((field) => field('DropInPaths')?.split(' ').includes(path));
      return { hasFile: file.type !== 'absent', isLoaded, active: [], links: [], otherFile: undefined };
    }

    // A mask belongs to `service`, and its removal could let the unit start.
    const isMask = file.type === 'symlink' && file.target === '/dev/null';
    const hasFile = file.type !== 'absent' && !isMask;
    const ownFiles = [path, ...(file.type === 'symlink' && hasFile ? [file.target] : [])];
    const own = units
      .filter((field) => isOwnName(field('Id')))
      .filter((field) => ownFiles.includes(field('FragmentPath') ?? '') || field('LoadState') === 'not-found');

    const [otherFile] = findingsAfter('other', rows);
    const links = findingsAfter('link', rows).flatMap((row) => {
      const [link = '', target = ''] = row.split('\t');
      const resolved = posix.resolve(parentDir(link), target);
      const isOwn = resolved === path || (ownFiles.includes(resolved) && isOwnName(baseName(link)));
      return isOwn && link !== path ? [link] : [];
    });

    const active = own.filter((field) => !['inactive', 'failed'].includes(field('ActiveState') ?? ''));
    return {
      hasFile,
      isLoaded: !isMask && own.some((field) => field('LoadState') !== 'not-found'),
      active: otherFile === undefined ? active.flatMap((field) => field('Id') ?? []) : [],
      links,
      otherFile,
    };
  });
}
