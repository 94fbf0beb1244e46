// The rule for replacing a file that is somebody's work. See docs/extending/built-in-roles.md.

import type { KonvergeError } from '../../core/errors.ts';
import { fault, refuseFault } from '../../core/faults.ts';
import { getOwn } from '../../core/objects.ts';
import { named } from '../../script/sections.ts';
import { lines, type Script, sh } from '../../script/sh.ts';
import { shellFile } from '../../script/shell-file.ts';
import { rootStateDir, statePath } from '../../script/state-dir.ts';
import type { AnyResource, Resource } from '../contract.ts';
import { shortHash, stampPath } from '../handlers/watch.ts';
import { withQuery } from '../query.ts';
import { startRecordDir } from '../services/service-probe.ts';
import { claimsOf, type PathClaim } from './claims.ts';
import { baseName, parentDir } from './paths.ts';

export interface TakeoverOptions {
  /** The resources that write whole files, such as `file`, `unit`, `download` and `archive`. */
  readonly of: readonly AnyResource[];
  /** Allows the replacement. Pass the role's var `takeOver`, which the refusal names. */
  readonly allow?: boolean | undefined;
  /** Shell patterns of files that lose their effect when the files of `of` first become konverge's. */
  readonly supersedes?: Script | undefined;
  /** A read-only script that exits 0 if this role has been installed, so that its files without a header are konverge's. */
  readonly isOwn?: Script | undefined;
}

export interface ForeignFile {
  readonly path: string;
  readonly copy: string;
  readonly isCopied: boolean;
  /** Set if the role had written the file before somebody overwrote it. */
  readonly isDrift?: boolean;
}

export const copiesDir = `${rootStateDir}/replaced`;
export const defineTakeover: () => Script = shellFile(new URL('./takeover.sh', import.meta.url));

/**
 * Protects existing files that are neither konverge's nor a package's unchanged default. It refuses the host
 * unless `allow` is set. With it, each file is copied to /var/lib/konverge/replaced, and a note names the copy. Put it
 * first in the `ensure` call.
 * @example
 * ```ts
 * const config = file('/etc/redis/redis.conf', { content: '# Managed by konverge\nport 6379\n' });
 * await ensure(takeover('redis', { of: [config], allow: false }), pkg('redis-server'), config);
 * ```
 */
export function takeover(name: string, options: TakeoverOptions): Resource<readonly ForeignFile[]> {
  const contents = Object.fromEntries(
    options.of.flatMap(listFiles).flatMap(({ path, content }) => (content === undefined ? [] : [[path, content]])),
  );

  return {
    kind: 'takeover',
    id: name,
    owns: contents,
    probe: {
      ...withQuery({ kind: 'takeover', of: options.of }, { script: probeScript(options) }),
      parse: (out) => parseForeignFiles(out.toString(), contents),
      notes: (files) => files.map(({ path, copy }) => `the previous ${path} is kept as ${copy}`),
    },
    refuse: (found) => (options.allow === true ? undefined : foreignFilesError(name, options.of, found)),
    diff: (files) =>
      files.flatMap(({ path, isCopied }) =>
        isCopied ? [] : { path: `back up ${path} (not written by konverge)`, isDetail: true },
      ),
    async apply(host, files) {
      const prepare = sh`(umask 022; mkdir -p ${statePath(rootStateDir)}) && umask 077 || exit`;
      await host.run(lines(prepare, ...files.map(copyScript)), { what: `back up the files of ${name}` });
    },
  };
}

function foreignFilesError(
  name: string,
  resources: readonly AnyResource[],
  found: readonly ForeignFile[],
): KonvergeError | undefined {
  const paths = found.flatMap(({ path, isDrift }) => (isDrift === true ? [] : path));
  if (paths.length === 0) return undefined;

  const written = resources.flatMap(listFiles).map(({ path }) => path);
  const shadowed = new Set(written.flatMap(listShadowed));
  const hidden = paths.filter((path) => shadowed.has(path) && !written.includes(path));
  const replaced = paths.filter((path) => !hidden.includes(path));

  const describe = (verb: string, some: readonly string[]): readonly string[] =>
    some.length === 0 ? [] : [`${verb} files that konverge did not write: ${some.join(', ')}`];
  return refuseFault(
    fault('foreign-file', {
      message: `${name} ${[...describe('replaces', replaced), ...describe('hides', hidden)].join('; it ')}`,
      fix: `move the settings that you need to the vars, and set takeOver: true; copies are kept in ${copiesDir}`,
    }),
  );
}

export const listFiles = (resource: AnyResource): readonly PathClaim[] =>
  [...claimsOf(resource).values()].filter(({ type }) => type === 'file');

/** Exits 0 if the file is as its package installed it. */
export const isPackageDefault = (path: string): Script => sh`( ${defineTakeover()}
is_package_default ${path} "$(sha256sum <${path} | cut -c 1-64)" )`;

/** The same test as `has_header` in takeover.sh. */
export const hasHeader = (text: string): boolean => /^(?:.*\n){0,2}.*(?:Managed|Kept|Written) by konverge/.test(text);

/** The folders in which systemd searches for programs and for units, in its order. */
const searchPaths: readonly (readonly string[])[] = [
  ['/usr/local/sbin', '/usr/local/bin', '/usr/sbin', '/usr/bin'],
  ['/etc/systemd/system', '/usr/local/lib/systemd/system', '/usr/lib/systemd/system'],
];

/** Lists the paths that a file at `path` takes precedence over. */
export const listShadowed = (path: string): readonly string[] =>
  searchPaths.flatMap((folders) => {
    const index = folders.indexOf(parentDir(path));
    return index < 0 ? [] : folders.slice(index + 1).map((folder) => `${folder}/${baseName(path)}`);
  });

/** A file that gets a header is konverge's as long as it has one. Any other is once its resource has changed it. */
function probeScript({ of, supersedes = sh``, isOwn = sh`false` }: TakeoverOptions): Script {
  const checks = of.flatMap((resource) =>
    listFiles(resource).map(({ path, text }) => {
      const stamp = statePath(stampPath(resource));
      const isManaged = hasHeader(text?.() ?? '')
        ? sh`{ [ -f ${path} ] && has_header ${path}; }`
        : sh`[ -e ${stamp} ] || is_own`;
      return sh`${isManaged} || {
  print_history ${path} ${stamp} && print_foreign ${path} ${supersedes} && print_shadowed ${[path, ...listShadowed(path)]}
} || exit`;
    }),
  );
  const setup = sh`copies=${statePath(copiesDir)} start_records=${statePath(startRecordDir)}
is_own() ( ${isOwn}
)`;
  return named('takeover', lines(defineTakeover(), setup, ...checks));
}

/** Leaves out the files that already have their desired content. */
function parseForeignFiles(output: string, contents: Readonly<Record<string, string>>): readonly ForeignFile[] {
  const files = output.split(/^(?=file )/m).flatMap((section) => {
    const [, managedPath = ''] = /^file (.*)/.exec(section) ?? [];
    const desired = getOwn(contents, managedPath);
    // Another role may have written the same path, so the stamp alone proves nothing.
    const isDrift = /^own$/m.test(section) || (desired !== undefined && section.includes(`:${shortHash(desired)}:`));
    return section.split('\n').flatMap((row) => {
      const [, sha256, state, path, copy = ''] = /^foreign (\w+) (kept|new) (.+?)\/\/(\/.+)$/.exec(row) ?? [];
      // With drift, the other files had already lost their effect.
      if (path === undefined || contents[path] === sha256 || (isDrift && path !== managedPath)) return [];
      return { path, copy, isCopied: state === 'kept', ...(isDrift && { isDrift }) };
    });
  });
  return [...new Map(files.map((file) => [file.path, file])).values()];
}

const copyScript = ({ path, copy }: ForeignFile): Script =>
  sh`mkdir -p ${parentDir(copy)} && cp -pL ${path} ${copy}.part && sync -d ${copy}.part && mv -f ${copy}.part ${copy} || exit`;
