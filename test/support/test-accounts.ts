import { execFileSync } from 'node:child_process';
import { statSync } from 'node:fs';

// The accounts of the tests' SSH servers. Each server has them in a mount namespace, which ends with its last process.

export const password = 'right-Horse 9 "x\'';

export interface Account {
  readonly name: string;
  readonly shell?: string;
  /** It can log in with `password`. */
  readonly hasPassword?: boolean;
  readonly isPasswordExpired?: boolean;
  /** Lines for sudoers(5). */
  readonly sudoers?: string;
  readonly bashrc?: string;
}

/** The users of every server. `root` authenticates with the same key. */
export const users = {
  /** Has sudo with a password, which is also the login password. */
  asking: 'kv-asking',
  /** Has passwordless sudo, and bash with a .bashrc that prints text. */
  trusted: 'kv-trusted',
  /** Has no sudo rights. */
  plain: 'kv-plain',
} as const;

const defaultAccounts: readonly Account[] = [
  { name: users.asking, hasPassword: true, sudoers: `${users.asking} ALL=(ALL) ALL` },
  {
    name: users.trusted,
    shell: '/bin/bash',
    sudoers: `${users.trusted} ALL=(ALL) NOPASSWD: ALL`,
    bashrc: 'echo "welcome, this is noise"; echo "noise too" >&2',
  },
  { name: users.plain, hasPassword: true },
];

/** Debian assigns no ids from 65000 to 65533. */
const firstId = 65_001;

let passwordHash: string | undefined;

/** The password is on stdin, because a test looks for it in the arguments and the environment of all processes. */
const hashPassword = (): string =>
  (passwordHash ??= execFileSync('openssl', ['passwd', '-6', '-stdin'], { input: password, encoding: 'utf8' }).trim());

function identify(path: string): string {
  const { dev, ino } = statSync(path, { bigint: true });
  return `${dev}:${ino}`;
}

/** Replaces /etc and /home with private ones, unless a sandbox has done so. /home keeps its entries: the checkout may be there. */
const makePrivate = (): string => `
etc=$(stat -Lc %d:%i /etc); home=$(stat -Lc %d:%i /home)
if [ "$etc" = ${identify('/etc')} ]; then
  cd /etc; mount -t tmpfs -o mode=755 none /etc; cp -a . /etc
fi
if [ "$home" = ${identify('/home')} ]; then
  cd /home; mount -t tmpfs -o mode=755 none /home
  for entry in *; do
    if [ -L "$entry" ]; then cp -P "./$entry" /home; continue; fi
    if [ -d "$entry" ]; then mkdir "/home/$entry"; mount --no-canonicalize --rbind "./$entry" "/home/$entry"; fi
  done
fi
cd /`;

/** Writes the files directly, because useradd and chpasswd would take longer than the start of sshd. */
function addAccount(account: Account, id: number): string {
  const { name, shell = '/bin/sh', hasPassword = false, isPasswordExpired = false, sudoers, bashrc } = account;
  const write = (text: string | undefined, path: string): string =>
    text === undefined ? '' : `cat >${path} <<'END'\n${text}\nEND`;
  return `
echo '${name}:x:${id}:${id}::/home/${name}:${shell}' >>/etc/passwd
echo '${name}:${hasPassword ? hashPassword() : '*'}:${isPasswordExpired ? 0 : ''}::::::' >>/etc/shadow
echo '${name}:x:${id}:' >>/etc/group
mkdir -p /home/${name}; mount -t tmpfs -o mode=755,uid=${id},gid=${id} none /home/${name}
${write(bashrc, `/home/${name}/.bashrc`)}
${write(sudoers, `/etc/sudoers.d/${name}`)}`;
}

/** Returns a script that creates the accounts. It must run in a mount namespace of the test. */
export function createAccountsScript(more: readonly Account[]): string {
  const accounts = [...defaultAccounts, ...more];
  return `set -e; umask 022
${makePrivate()}
sed -i -E '/^(${accounts.map(({ name }) => name).join('|')}):/d' /etc/passwd /etc/shadow /etc/group
${accounts.map((account, i) => addAccount(account, firstId + i)).join('\n')}
`;
}
