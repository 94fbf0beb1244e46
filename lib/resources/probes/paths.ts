import { badInput, probeFailed } from '../../core/errors.ts';
import { globMatcher } from '../../core/glob.ts';
import { checkHostData } from '../../core/host-data.ts';
import { type Secret, secret } from '../../core/secret.ts';
import { type Script, sh } from '../../script/sh.ts';
import type { Probe } from '../contract.ts';
import { defineIsHidden } from '../files/path-script.ts';
import { absolutePath, baseName } from '../files/paths.ts';
import { defineSafePath, reportUntrusted, throwIfUntrusted } from '../files/safe-path.ts';
import { withQuery } from '../query.ts';

export interface PathInfo {
  readonly path: string;
  readonly type: 'file' | 'directory' | 'symlink' | 'other';
  readonly mode: number;
  /** The name, or the id if it has none. */
  readonly owner: string;
  readonly group: string;
  readonly uid: number;
  readonly gid: number;
  /** In bytes. */
  readonly size: number;
  readonly modified: Date;
  /** The content of a symlink. */
  readonly target: string | undefined;
}

/** NUL ends each field, because a name may contain any other byte. */
const format = String.raw`%P\0%y\0%m\0%u\0%g\0%U\0%G\0%s\0%T@\0%l\0`;
const fieldCount = 10;
const types: Readonly<Record<string, PathInfo['type']>> = { f: 'file', d: 'directory', l: 'symlink' };

/** Prints `format` for each argument, relative to `$0`. Times are in whole seconds. */
const printWithStat = sh`for path; do
  name=\${path#"$0"}
  stat -c %A:%a:%U:%G:%u:%g:%s:%Y "$path" | while IFS=: read -r type mode owner group uid gid size time; do
    case $type in -*) type=f ;; esac
    [ "$owner" != UNKNOWN ] || owner=$uid
    [ "$group" != UNKNOWN ] || group=$gid
    printf '%s\0%.1s\0' "\${name#/}" "$type"
    printf '%s\0' "$mode" "$owner" "$group" "$uid" "$gid" "$size" "$time"
    readlink -n "$path"; printf '\0'
  done
done`;

/** The find of BusyBox has no -printf. Its shell may prefer that applet to a program, unless it gets the full path. */
const printInfos = (start: Script, depths: readonly (string | number)[]): Script => sh`
if /usr/bin/find . -maxdepth 0 -printf '' 2>/dev/null; then /usr/bin/find ${start} -ignore_readdir_race ${depths} -printf ${format}
else find ${start} ${depths} -exec sh -c ${printWithStat.text} ${start} {} +; fi`;

function parseInfos(out: Buffer, root: string): readonly PathInfo[] {
  throwIfUnknown(out, root);
  const fields = out.toString().split('\0');
  return Array.from({ length: Math.floor(fields.length / fieldCount) }, (_, i) => {
    const [name, type = '', mode = '', owner = '', group = '', uid, gid, size, time, target] = fields.slice(
      i * fieldCount,
      (i + 1) * fieldCount,
    );
    return {
      path: name === '' ? root : `${root === '/' ? '' : root}/${name}`,
      type: types[type] ?? 'other',
      mode: Number.parseInt(mode, 8),
      owner,
      group,
      uid: Number(uid),
      gid: Number(gid),
      size: Number(size),
      modified: new Date(Number(time) * 1000),
      target: target || undefined,
    };
  });
}

/** Runs a function of `defineSafePath`. A missing path ends the probe without output. */
const orEnd = (path: string, call: Script): Script => sh`${defineSafePath()}
${call} 2>/dev/null
case $? in 0) ;; 67) ${reportUntrusted} ;; *) ${defineIsHidden()}
if is_hidden ${path}; then printf unreadable; fi; exit 0 ;; esac`;

/** @throws Refused or ProbeFailed if `orEnd` could not tell whether the path exists */
function throwIfUnknown(out: Buffer, path: string): void {
  throwIfUntrusted(out);
  if (!out.equals(Buffer.from('unreadable'))) return;
  throw probeFailed(`cannot read ${path}, because the login user may not enter its directory`, {
    fix: 'give that user access, or let konverge become root',
  });
}

/** Reads the type, mode, owner, size and time of a path, or undefined if it is missing. `follow` resolves a symlink. */
export function stat(
  path: string,
  { follow = false }: { readonly follow?: boolean } = {},
): Probe<PathInfo | undefined> {
  const target = absolutePath('stat', path);
  const enter = follow
    ? orEnd(target, sh`enter_parent ${target}`)
    : orEnd(target, sh`entry=${baseName(target)}; enter_dir ${target.slice(0, target.lastIndexOf('/'))}`);
  const script = sh`${enter}
[ -e "./$entry" ] || [ -h "./$entry" ] || exit 0
${printInfos(sh`"./$entry"`, ['-maxdepth', 0])}`;
  const parse = (out: Buffer): PathInfo | undefined => parseInfos(out, target)[0];
  return withQuery({ kind: 'stat', path: target, follow }, { script, parse, assumed: undefined });
}

export interface FindOptions {
  /** A pattern for the file name, such as `*.conf`. */
  readonly name?: string | RegExp;
  readonly type?: PathInfo['type'];
  /** How many levels to list; Infinity for all. Default: 1, the entries of the directory. */
  readonly depth?: number;
}

/** Lists what a directory holds, sorted by path, or nothing if it is missing. It follows no symlinks inside it. */
export function find(directory: string, { name = '*', type, depth = 1 }: FindOptions = {}): Probe<readonly PathInfo[]> {
  checkHostData(`find ${directory}: name`, String(name));
  const path = absolutePath('find', directory);
  if (depth < 1 || !(Number.isSafeInteger(depth) || depth === Number.POSITIVE_INFINITY)) {
    throw badInput(`find ${path}: depth is ${depth}`, { fix: 'use a positive whole number, or Infinity' });
  }
  const matches = typeof name === 'string' ? globMatcher(name, '!^') : (text: string) => text.search(name) !== -1;
  const script = sh`${orEnd(path, sh`enter_dir ${path}`)}
${printInfos(sh`.`, ['-mindepth', 1, ...(Number.isFinite(depth) ? ['-maxdepth', depth] : [])])}`;
  const parse = (out: Buffer): readonly PathInfo[] =>
    parseInfos(out, path)
      .filter((info) => (type ?? info.type) === info.type && matches(baseName(info.path)))
      .toSorted((a, b) => (a.path < b.path ? -1 : 1));
  return withQuery({ kind: 'find', path, depth }, { script, parse, assumed: [] });
}

/** Reads a file as UTF-8, or undefined if it is missing. It follows symlinks that only root controls. */
export function fileContent(path: string): Probe<string | undefined> {
  const target = absolutePath('fileContent', path);
  const script = sh`${orEnd(target, sh`enter_parent ${target}`)}
[ -e "./$entry" ] || exit 0
open_file "$entry" 2>/dev/null
case $? in 0) ;; 67) ${reportUntrusted} ;; *) printf other; exit ;; esac
printf 'file\n'; cat "$file"`;
  const parse = (out: Buffer): string | undefined => {
    throwIfUnknown(out, target);
    if (out.length === 0) return undefined;
    if (out.toString('latin1', 0, 5) === 'file\n') return out.toString('utf8', 5);
    throw probeFailed(`${target} is not a regular file`, { fix: 'check its type with stat() first' });
  };
  return withQuery({ kind: 'content', path: target }, { script, parse, assumed: undefined });
}

/** Like `fileContent`, for a file that holds a secret. */
export function secretFileContent(path: string): Probe<Secret<string> | undefined> {
  const probe = fileContent(path);
  const parse = (out: Buffer): Secret<string> | undefined => {
    const text = probe.parse(out);
    return text === undefined ? undefined : secret(text);
  };
  return { script: probe.script, parse, assumed: undefined };
}
