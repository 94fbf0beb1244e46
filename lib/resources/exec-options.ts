import { badInput } from '../core/errors.ts';
import { checkHostData } from '../core/host-data.ts';
import { composedSecret, isSecret, reveal, type Secret } from '../core/secret.ts';
import { formerUserCheck } from '../migrations/handler-keys.ts';
import { assertScript, lines, type Script, sh, verbatimScript } from '../script/sh.ts';
import { isWithoutRoot } from '../script/state-dir.ts';
import { getent } from './accounts/entries.ts';
import { checkAccountName } from './accounts/names.ts';
import type { Probe, WriteOptions } from './contract.ts';
import { absolutePath } from './files/paths.ts';

/** How a command runs. */
export interface ExecOptions {
  /** Runs the command as this user, with the user's groups and HOME, but without a login shell. Default: root. */
  readonly user?: string;
  /** The program that runs the scripts, such as `bash`. It must read POSIX sh syntax. Default: the host's sh. */
  readonly shell?: string;
  /** The working directory. Default: `/`. */
  readonly cwd?: string;
  /** Additional environment variables. A Secret appears in no script and no command line. */
  readonly env?: Readonly<Record<string, string | number | Secret<string>>>;
  /** Standard input. Read-only checks do not get it. */
  readonly stdin?: Buffer | string | Secret<string>;
}

/** The scripts and input that carry out `ExecOptions`. */
export interface Execution {
  /** Wraps the command. Pass `input` to `Writer.run` along with the result. */
  command(run: Script): Script;
  readonly input: Pick<WriteOptions, 'stdin'>;
  /**
   * Wraps a script for a probe, without stdin and secret variables. It fails if the user or the directory does not exist
   * yet.
   */
  readOnly(check: Script): Script;
  /** Like `readOnly`, for a user's check, which also gets the secret variables. Pass its probe to `withSecrets`. */
  check(check: Script): Script;
  withSecrets<State>(probe: Probe<State>): Probe<State>;
  /** Returns that script as it was in the names of old stamps. */
  key(check: Script): Script;
  /** Applies `env`, `cwd` and `shell` to a script that another program starts, such as cron. */
  standalone(run: Script): Script;
}

/** Validates the options of the resource `title`. Without options, scripts are left as they are. @throws BadInput */
export function execution(title: string, { user, shell, cwd, env = {}, stdin }: ExecOptions): Execution {
  checkHostData(`${title}: env`, env);
  checkHostData(`${title}: stdin`, stdin);
  if (user !== undefined) checkAccountName(title, user);
  if (shell !== undefined && !/^[\w/][\w./+-]*$/.test(shell)) {
    throw badInput(`${title}: shell is not the name or path of a program`, {
      fix: "write shell: 'bash', and set options in the script: set -u",
    });
  }
  const inShell = (script: Script): Script => (shell === undefined ? script : runWith([shell], script));
  const variables = Object.entries(env).map(([name, value]) => parseVariable(title, name, value));
  const secrets = variables.filter(({ isHidden }) => isHidden);
  const setup = [
    ...variables.filter(({ isHidden }) => !isHidden).map(({ name, value }) => sh`export ${`${name}=${value}`}`),
    ...(cwd === undefined ? [] : [sh`cd ${absolutePath(`${title}: cwd`, cwd)} || exit`]),
  ];
  // The setup follows the change of user, so that root never runs a program from a PATH that is meant for the user.
  const asOwner = (script: Script): Script => (user === undefined ? script : asUser(user, script));
  const withSetup = (script: Script): Script => {
    assertScript(`${title}: a command`, script);
    return lines(...setup, inShell(script));
  };
  const locale = releaseLocale(Object.keys(env));
  return {
    command: (run) => asOwner(lines(...locale, ...secrets.map(({ name }) => readVariable(name)), withSetup(run))),
    input: buildInput(secrets, stdin),
    readOnly: (check) => asOwner(lines(...locale, withSetup(check))),
    check: (check) => asOwner(lines(...locale, ...secrets.map(({ name }) => adoptVariable(name)), withSetup(check))),
    withSecrets: (probe) => (secrets.length === 0 ? probe : { ...probe, script: attachSecrets(probe.script, secrets) }),
    key: (check) => (user === undefined ? withSetup(check) : formerUserCheck(user, withSetup(check))),
    standalone: withSetup,
  };
}

/** The variables that take precedence over LANG; see locale(7). */
const localeVariables = [
  'LC_ALL',
  'LC_ADDRESS',
  'LC_COLLATE',
  'LC_CTYPE',
  'LC_IDENTIFICATION',
  'LC_MEASUREMENT',
  'LC_MESSAGES',
  'LC_MONETARY',
  'LC_NAME',
  'LC_NUMERIC',
  'LC_PAPER',
  'LC_TELEPHONE',
  'LC_TIME',
];

/** If `names` select a locale, unsets the shell's LC_ALL=C and the variables of the login, which would override it. */
const releaseLocale = (names: readonly string[]): readonly Script[] =>
  names.some((name) => name === 'LANG' || localeVariables.includes(name)) ? [sh`unset ${localeVariables}`] : [];

/** Linux limits each argument of a program to 128 KiB, including its final NUL; see execve(2). */
const maxArgumentBytes = 128 * 1024 - 1;

/** Runs a script with the shell that `program` starts, such as `bash` or `timeout 5 sh`. */
export const runWith = (program: readonly (string | number)[], script: Script): Script =>
  withScriptArgument(script, (argument) => sh`${program} -c ${argument}`);

/** Runs `start`, which gets the argument for a shell's `-c`. A script that is too long for it is sent through a pipe. */
function withScriptArgument(script: Script, start: (argument: string) => Script): Script {
  const text = ` ${script.text}`;
  if (Buffer.byteLength(text) <= maxArgumentBytes) return start(text);
  const runPipedScript = 'konverge_script=$(command -p cat <&8) || exit; exec 8<&-; eval "$konverge_script"';
  return sh`{ printf %s ${text} 7<&- | ${start(runPipedScript)} 8<&0 <&7 7<&-; } 7<&0`;
}

/**
 * Runs a script as `user`, or exits 1 if there is no such user. The setpriv of BusyBox cannot change the user. Besides
 * root, only the login user can open the socket of a forwarded agent, and /dev/stdout and /dev/stderr.
 */
export const asUser = (user: string, script: Script): Script =>
  withScriptArgument(script, (argument) => startAsUser(user, argument));

const startAsUser = (user: string, argument: string): Script => sh`(
entry=$(${getent('passwd', [user])})
[ "$entry" ] || { printf 'user %s does not exist\n' ${user} >&2; exit 1; }
IFS=: read -r USER _ uid gid _ HOME SHELL <<END
$entry
END
LOGNAME=$USER; export USER LOGNAME HOME SHELL
unset SUDO_USER SUDO_UID SUDO_GID SUDO_COMMAND XDG_RUNTIME_DIR DBUS_SESSION_BUS_ADDRESS MAIL
if [ "$USER" != "\${KONVERGE_LOGIN_USER-}" ]; then unset SSH_AUTH_SOCK; else
  for fd in /proc/self/fd/1 /proc/self/fd/2; do [ ! -p $fd ] || chown "$uid" $fd; done
fi
set -- -c ${argument}
if ${isWithoutRoot} && [ "$uid" = "$(id -u)" ]; then exec sh "$@"; fi
/usr/bin/setpriv --version >/dev/null 2>&1 || exec su -m -s /bin/sh "$@" "$USER"
exec /usr/bin/setpriv --reuid "$uid" --regid "$gid" --init-groups sh "$@"
)`;

interface Variable {
  readonly name: string;
  readonly value: string;
  readonly isHidden: boolean;
}

/** @throws BadInput */
export function parseVariable(title: string, name: string, given: string | number | Secret<string>): Variable {
  if (!/^[A-Za-z_][A-Za-z0-9_]*$/.test(name)) {
    throw badInput(`${title}: '${name}' is not a valid name for an environment variable`, {
      fix: 'use letters, digits and underscores, and do not start with a digit',
    });
  }
  const isHidden = isSecret<string>(given);
  const value = isHidden ? reveal(given) : given;
  if (typeof value === 'string' ? !value.includes('\0') : Number.isFinite(value)) {
    return { name, value: String(value), isHidden };
  }
  throw badInput(`${title}: the environment variable ${name} has no valid value`, {
    fix: 'pass a number, or a string or Secret without NUL bytes',
  });
}

/** Reads one line of `buildInput`. Only builtins see the value, and the `x` protects trailing newlines. */
const readVariable = (name: string): Script => sh`IFS= read -r konverge_value || exit
konverge_value=$(printf %bx "$konverge_value"); export ${name}="\${konverge_value%x}"; unset konverge_value`;

/** A probe gets a secret variable under this name, so that it has no effect before the change of user. */
const transportName = (name: string): string => `konverge_secret_${name}`;

/** The result is not combined with other probes, which would drop its variables. */
const attachSecrets = ({ text }: Script, secrets: readonly Variable[]): Script => ({
  ...verbatimScript(text),
  secretEnv: Object.fromEntries(secrets.map(({ name, value }) => [transportName(name), composedSecret(value)])),
});

/** The variable is missing if a custom probe has included the script in its own. */
function adoptVariable(name: string): Script {
  const source = transportName(name);
  return sh`[ -z "\${${source}+set}" ] || export ${name}="\${${source}}"; unset ${source}`;
}

/** Puts one line for each secret variable before the command's own input. */
function buildInput(secrets: readonly Variable[], stdin: ExecOptions['stdin']): Execution['input'] {
  if (secrets.length === 0) return stdin === undefined ? {} : { stdin };
  const header = secrets.map(({ value }) => `${value.replaceAll('\\', '\\\\').replaceAll('\n', '\\n')}\n`).join('');
  if (Buffer.isBuffer(stdin)) return { stdin: Buffer.concat([Buffer.from(header), stdin]) };
  return { stdin: composedSecret(header + (isSecret<string>(stdin) ? reveal(stdin) : (stdin ?? ''))) };
}
