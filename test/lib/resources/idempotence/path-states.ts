import { type Script, sh } from '../../../../lib/script/sh.ts';
import { type RunEnvironment, runOn } from '../../../support/resource-harness.ts';

/** A state of the path `$p`, set up in its own directory `$d`. If the path is a file, it contains `$text`. */
export interface InitialState {
  /** The path relative to `$d`. Default: `x`. */
  readonly leaf?: string;
  readonly setUp: Script;
  /** Sibling paths that refer to the same file. */
  readonly aliases?: readonly string[];
}

const text = sh`printf %s "$text" >"$p"`;
const attributes = sh`python3 -c ${`
import os, struct, sys
entries = [(1, 6, -1), (2, 4, 7), (4, 4, -1), (16, 4, -1), (32, 0, -1)]
acl = struct.pack('<I', 2) + b''.join(struct.pack('<HHi', *each) for each in entries)
os.setxattr(sys.argv[1], 'system.posix_acl_access', acl)
os.setxattr(sys.argv[1], 'user.of', b'others')
os.setxattr(sys.argv[1], 'trusted.of', b'others')
`} "$p"`;

export const initialStates: Readonly<Record<string, InitialState>> = {
  nothing: { setUp: sh`:` },
  'a missing parent directory': { leaf: 'a b/c/x', setUp: sh`:` },
  'a path component is a file': { leaf: 'file/x', setUp: sh`: >"$d/file"` },
  'spaces and quotes': { leaf: `it's "a" $x \\n*`, setUp: text },
  'a name of 250 bytes': { leaf: 'é'.repeat(125), setUp: text },
  'no final newline': { setUp: sh`printf %s "\${text%?}" >"$p"` },
  CRLF: { setUp: sh`printf %s "$text" | sed 's/$/\r/' >"$p"` },
  'not UTF-8': { setUp: sh`{ printf '# caf\351\n'; printf %s "$text"; printf '#\377\376\000\n# \302\240\n'; } >"$p"` },
  empty: { setUp: sh`: >"$p"` },
  'another owner': { setUp: sh`${text}; chown 1:2 "$p"; chmod 0640 "$p"` },
  private: { setUp: sh`${text}; chmod 0600 "$p"` },
  'read-only': { setUp: sh`${text}; chmod 0444 "$p"` },
  'ACL and attributes': { setUp: sh`${text}; ${attributes}` },
  'another hard link': { setUp: sh`${text}; ln "$p" "$d/too"` },
  'a symlink to a file': { setUp: sh`printf %s "$text" >"$d/real"; ln -s real "$p"` },
  'a symlink to a directory': { setUp: sh`mkdir "$d/real"; : >"$d/real/kept"; ln -s real "$p"` },
  'a dangling symlink': { setUp: sh`ln -s nowhere "$p"` },
  'an empty directory': { setUp: sh`mkdir "$p"` },
  'a non-empty directory': { setUp: sh`mkdir -p "$p/sub"; : >"$p/sub/kept"` },
  'a setgid directory with another owner': { setUp: sh`mkdir "$p"; : >"$p/kept"; chown 1:2 "$p"; chmod 2775 "$p"` },
  'in a setgid directory': { leaf: 'g/x', setUp: sh`mkdir "$d/g"; chown 0:2 "$d/g"; chmod 2775 "$d/g"` },
  'a pipe': { setUp: sh`mkfifo "$p"` },
  'a mounted file': { setUp: sh`${text}; cat "$p" >"$d/real"; mount --bind "$d/real" "$p"`, aliases: ['real'] },
  'a mount below': { setUp: sh`mkdir -p "$p/a b"; mount -t tmpfs tmpfs "$p/a b"; : >"$p/a b/kept"` },
  'a bind mount below': { setUp: sh`mkdir -p "$p/sub" "$d/real"; : >"$d/real/kept"; mount --bind "$d/real" "$p/sub"` },
  'a full disk': {
    setUp: sh`mount -t tmpfs -o size=16k tmpfs "$d"; ${text}; cat /dev/zero >"$d/full" 2>/dev/null; :`,
  },
  'a full disk, mounted file': {
    setUp: sh`
mount -t tmpfs -o size=16k tmpfs "$d"; ${text}; : >"$d/real"; cat "$p" >"$d/real"; mount --bind "$d/real" "$p"
cat /dev/zero >"$d/full" 2>/dev/null; :`,
    aliases: ['real'],
  },
  'a read-only disk': { setUp: sh`mount -t tmpfs tmpfs "$d"; ${text}; mount -o remount,ro "$d"` },
};

/** The attributes of a path that reveal a change. */
export interface Trace {
  readonly mode: string;
  readonly owner: string;
  readonly attributes: Readonly<Record<string, string>>;
  /** The target of a symlink, or the content of a file as a byte string. */
  readonly content: string;
}

const tracer = `
import json, os, stat, sys
def trace(path):
  info = os.lstat(path)
  kind = stat.S_IFMT(info.st_mode)
  content = ''
  if kind == stat.S_IFLNK: content = os.readlink(path)
  if kind == stat.S_IFREG: content = open(path, 'rb').read().decode('latin1')
  names = [] if kind == stat.S_IFLNK else sorted(os.listxattr(path))
  attributes = {name: os.getxattr(path, name).hex() for name in names}
  return {'mode': oct(info.st_mode), 'owner': f'{info.st_uid}:{info.st_gid}', 'attributes': attributes, 'content': content}
found = {}
for top in sys.argv[1:]:
  if os.path.lexists(top): found[top] = trace(top)
  for parent, dirs, files in () if os.path.islink(top) else os.walk(top):
    for name in dirs + files: found[os.path.join(parent, name)] = trace(os.path.join(parent, name))
print(json.dumps(found))
`;

export type Traces = Readonly<Record<string, Trace | undefined>>;

/** Traces these paths and everything below them. */
export async function tracePaths(paths: readonly string[], environment: RunEnvironment): Promise<Traces> {
  const { code, stdout, stderr } = await runOn('dash', sh`python3 -ISc ${tracer} ${paths}`, environment);
  if (code !== 0) throw new Error(stderr.toString());
  const traces: Traces = JSON.parse(stdout.toString());
  return traces;
}
