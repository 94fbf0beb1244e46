import { batchable, splitOutput } from '../../script/batch.ts';
import { createMarker } from '../../script/marker.ts';
import { lines, type Script, sh } from '../../script/sh.ts';
import type { Probe } from '../contract.ts';
import type { TextState } from '../files/edit.ts';
import type { Ownership } from '../files/ownership.ts';
import { type PathState, parsePathState } from '../files/path-probe.ts';
import { statFormat } from '../files/path-script.ts';
import { baseName, parentDir } from '../files/paths.ts';
import { defineSafePath, reportUntrusted } from '../files/safe-path.ts';
import { printFindings, withFindings } from '../findings.ts';
import type { Remark } from '../note-ids.ts';
import { withQuery } from '../query.ts';
import { parseUserEntry, readEntry, type UserEntry } from './entries.ts';
import { type Login, parseLogin, printLogin } from './login.ts';
import { type PublicKey, parsePublicKey } from './public-keys.ts';
import { defineSshdFindings } from './sshd-findings.ts';
import type { NewUser } from './user-batch.ts';

export interface KeysState {
  readonly login: Login;
  readonly entry: UserEntry | undefined;
  /** Stands for `entry` while an earlier write of the same batch has yet to create the user. */
  readonly newUser?: NewUser;
  readonly hasHome: boolean;
  /** The directory of the file. */
  readonly directory: PathState;
  readonly file: TextState;
}

interface KeysQuery {
  readonly name: string;
  readonly path: string | undefined;
}

/** Reads a file of keys, with the findings of sshd-findings.sh. Such probes are combined when they share a round trip. */
export function keysProbe(
  query: KeysQuery,
  describe: (findings: readonly string[], state: KeysState) => readonly Remark[],
): Probe<KeysState> {
  const { name, path } = query;
  const script = lines(sh``, defineSafePath(), printLogin, readEntry(name), printKeysFile(path));
  const findings = lines(defineSshdFindings(), readEntry(name), printSshdFindings(path));
  const probe = withFindings({ script, parse: parseKeysState }, findings, describe);
  return withQuery({ kind: 'authorizedKeys', name, path }, { ...probe, script: batched({ query, probe }) });
}

const batched = batchable<{ readonly query: KeysQuery; readonly probe: Probe<KeysState> }>(
  ({ probe }) => probe.script,
  (items) => {
    const marker = createMarker();
    const scripts = items.map(
      ({ query: { name, path } }) => sh`( ${readEntry(name)}
${printFindings(printSshdFindings(path))}
${printLogin}
${printKeysFile(path)}
); printf '%s%s;' ${marker} "$?"`,
    );
    return {
      script: lines(defineSafePath(), defineSshdFindings(), sh`share_sshd_config 2>/dev/null`, ...scripts),
      answers: (output) => splitOutput(output, marker, items.length),
    };
  },
);

const printSshdFindings = (path = ''): Script => sh`print_sshd_findings "$entry" ${path}`;

/**
 * Prints a line each for `$entry` and the home, then the directory and the file as `inspectPath` does, then the content.
 * The default path depends on the entry, so `inspectPath` itself cannot be used.
 */
const printKeysFile = (path: string | undefined): Script => sh`printf '%s\n' "$entry"
home=\${entry%:*}; home=\${home##*:}
if [ -d "$home" ]; then echo home; else echo; fi
${path === undefined ? sh`[ "$home" ] || { echo absent; exit; }` : sh``}
${path === undefined ? inspect(sh`"\${home%/}/.ssh"`, 'authorized_keys') : inspect(sh`${parentDir(path)}`, baseName(path))}`;

const inspect = (dir: Script, name: string): Script => sh`
enter_dir ${dir} 2>/dev/null
case $? in 0) ;; 67) ${reportUntrusted} ;; *) echo absent; exit ;; esac
stat -c ${statFormat} . || exit
name=${name}
if [ -h "./$name" ]; then echo symlink; readlink "./$name"; exit; fi
if [ ! -e "./$name" ]; then echo absent; exit; fi
open_file "$name" 2>/dev/null
case $? in 0) ;; 67) ${reportUntrusted} ;; *) stat -c ${statFormat} "./$name"; exit ;; esac
stat -L -c ${statFormat} "$file" && cat "$file"`;

function parseKeysState(out: Buffer): KeysState {
  const [login = '', entry = '', home = ''] = out.toString('latin1').split('\n', 3);
  const parent = parsePathState(out.subarray(login.length + entry.length + home.length + 3));
  const { state, rest } = parent.state.type === 'absent' ? parent : parsePathState(parent.rest);
  return {
    login: parseLogin(login),
    entry: entry === '' ? undefined : parseUserEntry(Buffer.from(entry, 'latin1').toString()),
    hasHome: home === 'home',
    directory: parent.state,
    file: state.type === 'file' ? { ...state, content: rest } : state,
  };
}

export const listKeysInFile = ({ file }: KeysState): readonly PublicKey[] =>
  (file.content?.toString() ?? '').split('\n').flatMap((line) => parsePublicKey(line) ?? []);

export const sshDirectoryOf = ({ home }: Pick<UserEntry, 'home'>): string => `${home.replace(/\/+$/, '')}/.ssh`;

interface OwnedPath {
  readonly path: string;
  readonly ownership: Ownership;
}

interface KeysInHome {
  readonly home: string;
  readonly directory: OwnedPath;
  readonly file: OwnedPath;
}

/** Returns the default place of the keys, as it must be, or undefined without the user or the home. */
export function findKeysInHome(user: string, { entry, newUser, hasHome }: KeysState): KeysInHome | undefined {
  const account = entry
    ? { home: entry.home, owner: `${entry.uid}`, group: `${entry.gid}` }
    : newUser && { ...newUser, owner: user };
  if (account === undefined || !hasHome) return undefined;

  const { home, owner, group } = account;
  const path = sshDirectoryOf(account);
  return {
    home,
    directory: { path, ownership: { mode: 0o700, owner, group } },
    file: { path: `${path}/authorized_keys`, ownership: { mode: 0o600, owner, group } },
  };
}
