import { sh } from '../../script/sh.ts';
import type { Probe } from '../contract.ts';
import { withQuery } from '../query.ts';
import { type Ageing, parseAgeing } from './ageing.ts';
import { type GroupInfo, getent, parseGroupEntries, parseUserEntry, type UserEntry } from './entries.ts';
import { type Login, parseLogin, printLogin } from './login.ts';

export interface UserState {
  readonly login: Login;
  readonly entry: UserEntry | undefined;
  /** True if anything exists at the path of the entry's home. */
  readonly hasHome: boolean;
  /** The password field of shadow(5). It is `!`, as for a new account, unless the probe read another. */
  readonly password: string;
  readonly ageing: Ageing;
  /** The local groups, and those of other NSS sources that the probe asked for. */
  readonly groups: readonly GroupInfo[];
}

/** Prints a line each for the login, the passwd entry, the home and the shadow entry, followed by group entries. */
export function userProbe(name: string, groups: readonly string[], readsPassword: boolean): Probe<UserState> {
  const script = sh`
${printLogin}
entry=$(${getent('passwd', [name])}) || exit
printf '%s\n' "$entry"
home=\${entry%:*}; home=\${home##*:}
if [ -e "$home" ] || [ -h "$home" ]; then echo home; else echo; fi
${readsPassword ? sh`shadow=$(getent shadow -- ${name}); printf '%s\n' "$shadow"` : sh`echo`}
${groups.length === 0 ? sh`` : getent('group', groups)}
cat /etc/group`;
  return withQuery({ kind: 'account', name }, { script, parse: parseUserState });
}

function parseUserState(out: Buffer): UserState {
  const [login, entry = '', home, shadow = '', ...groups] = out.toString().split('\n');
  return {
    login: parseLogin(login),
    entry: entry === '' ? undefined : parseUserEntry(entry),
    hasHome: home === 'home',
    password: shadow.split(':')[1] ?? '!',
    ageing: parseAgeing(shadow),
    groups: parseGroupEntries(groups),
  };
}
