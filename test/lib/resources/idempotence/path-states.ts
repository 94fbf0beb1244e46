import { type Script, sh } from '../../../../lib/script/sh.ts';
import { type RunEnvironment, runOn } from '../../../support/resource-harness.ts';

/** What may be at a path: made in a folder `$d` of its own, in which the path is `$p` and holds `$text` where it is a file. */
export interface OddState {
  /** name of the path below `$d`; default `x` */
  readonly leaf?: string;
  readonly make: Script;
  /** what is beside it and the same thing */
  readonly behind?: readonly string[];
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

export const oddStates: Readonly<Record<string, OddState>> = {
  nothing: { make: sh`:` },
  'no folder either': { leaf: 'a b/c/x', make: sh`:` },
  'a part of the path is a file': { leaf: 'file/x', make: sh`: >"$d/file"` },
  'blanks and quotes': { leaf: `it's "a" $x \\n*`, make: text },
  'a name of 250 bytes': { leaf: 'é'.repeat(125), make: text },
  'no final newline': { make: sh`printf %s "\${text%?}" >"$p"` },
  CRLF: { make: sh`printf %s "$text" | sed 's/$/\r/' >"$p"` },
  'not UTF-8': { make: sh`{ printf '# caf\351\n'; printf %s "$text"; printf '#\377\376\000\n# \302\240\n'; } >"$p"` },
  empty: { make: sh`: >"$p"` },
  'of another owner': { make: sh`${text}; chown 1:2 "$p"; chmod 0640 "$p"` },
  private: { make: sh`${text}; chmod 0600 "$p"` },
  'read-only': { make: sh`${text}; chmod 0444 "$p"` },
  'ACL and attributes': { make: sh`${text}; ${attributes}` },
  'another hard link': { make: sh`${text}; ln "$p" "$d/too"` },
  'a link to a file': { make: sh`printf %s "$text" >"$d/real"; ln -s real "$p"` },
  'a link to a folder': { make: sh`mkdir "$d/real"; : >"$d/real/kept"; ln -s real "$p"` },
  'a link to nothing': { make: sh`ln -s nowhere "$p"` },
  'an empty folder': { make: sh`mkdir "$p"` },
  'a folder with things in it': { make: sh`mkdir -p "$p/sub"; : >"$p/sub/kept"` },
  'a setgid folder of others': { make: sh`mkdir "$p"; : >"$p/kept"; chown 1:2 "$p"; chmod 2775 "$p"` },
  'in a setgid folder': { leaf: 'g/x', make: sh`mkdir "$d/g"; chown 0:2 "$d/g"; chmod 2775 "$d/g"` },
  'a pipe': { make: sh`mkfifo "$p"` },
  'a mounted file': { make: sh`${text}; cat "$p" >"$d/real"; mount --bind "$d/real" "$p"`, behind: ['real'] },
  'a mount below': { make: sh`mkdir -p "$p/a b"; mount -t tmpfs tmpfs "$p/a b"; : >"$p/a b/kept"` },
  'a bind mount below': { make: sh`mkdir -p "$p/sub" "$d/real"; : >"$d/real/kept"; mount --bind "$d/real" "$p/sub"` },
  'a full disk': {
    make: sh`mount -t tmpfs -o size=16k tmpfs "$d"; ${text}; cat /dev/zero >"$d/full" 2>/dev/null; :`,
  },
  'a full disk, mounted file': {
    make: sh`
mount -t tmpfs -o size=16k tmpfs "$d"; ${text}; : >"$d/real"; cat "$p" >"$d/real"; mount --bind "$d/real" "$p"
cat /dev/zero >"$d/full" 2>/dev/null; :`,
    behind: ['real'],
  },
  'a read-only disk': { make: sh`mount -t tmpfs tmpfs "$d"; ${text}; mount -o remount,ro "$d"` },
};

/** Everything about a path that a change could be seen by. */
export interface Trace {
  readonly mode: string;
  readonly owner: string;
  readonly attributes: Readonly<Record<string, string>>;
  /** target of a link; bytes of a file, one character each */
  readonly holds: string;
}

const tracer = `
import json, os, stat, sys
def trace(path):
  is_ = os.lstat(path)
  kind = stat.S_IFMT(is_.st_mode)
  holds = ''
  if kind == stat.S_IFLNK: holds = os.readlink(path)
  if kind == stat.S_IFREG: holds = open(path, 'rb').read().decode('latin1')
  names = [] if kind == stat.S_IFLNK else sorted(os.listxattr(path))
  attributes = {name: os.getxattr(path, name).hex() for name in names}
  return {'mode': oct(is_.st_mode), 'owner': f'{is_.st_uid}:{is_.st_gid}', 'attributes': attributes, 'holds': holds}
found = {}
for top in sys.argv[1:]:
  if os.path.lexists(top): found[top] = trace(top)
  for folder, folders, files in () if os.path.islink(top) else os.walk(top):
    for name in folders + files: found[os.path.join(folder, name)] = trace(os.path.join(folder, name))
print(json.dumps(found))
`;

export type Traces = Readonly<Record<string, Trace | undefined>>;

/** Of these paths and of all below them. */
export async function tracesOf(paths: readonly string[], surroundings: RunEnvironment): Promise<Traces> {
  const { code, stdout, stderr } = await runOn('dash', sh`python3 -c ${tracer} ${paths}`, surroundings);
  if (code !== 0) throw new Error(stderr.toString());
  const traces: Traces = JSON.parse(stdout.toString());
  return traces;
}
