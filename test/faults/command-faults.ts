// Lists the commands that an operation runs on its hosts, and fails it after one of them.

import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Session } from '../../lib/connection/session.ts';
import { commandFailed } from '../../lib/core/errors.ts';
import { type Script, sh } from '../../lib/index.ts';
import { tempDir } from '../support/resource-harness.ts';

export interface Command {
  readonly host: string;
  /** The script and the position in it. It is the same in each run, although arguments such as IDs differ. */
  readonly key: string;
  readonly text: string;
  /** Whether it is the last one of its script. */
  readonly isLast: boolean;
}

/** Unless their output is redirected, a failure after one of these leaves the same state as one before it. */
const readOnly = sh`awk | cmp | cut | date | dirname | grep | head | id | od | readlink | sha256sum | sleep | stat | sync | tail | tr | wc`;

/** bash calls this before each simple command. It lets the target run, and then ends the script and its subshells. */
const traced = (script: Script, folder: string, target: string): Script => sh`fault_step() {
  [ ! -e ${folder}/reached ] || exit 137
  local word=\${BASH_COMMAND%% *} key
  case $BASH_COMMAND in
    '[ '* | 'for '* | 'read '* | 'case '*) return 0 ;;
    *' > '[!/]* | *' > /'[!d]* | *' >> '*) ! declare -F -- "$word" >/dev/null || return 0 ;;
    *' --version'* | 'sed '[!-]* | 'sed -'[ne]* | 'rm -f "$one"'* | 'systemctl show '* | 'systemctl is-'*) return 0 ;;
    # The attributes of a temporary file.
    ch???' '*'"$t"'* | setfacl*'"$t"'*) return 0 ;;
    *)
      case $word in ${readOnly} | echo | false | kill | printf | test | true) return 0 ;; '"$'*) ;;
        *) type -P -- "$word" >/dev/null || return 0 ;;
      esac ;;
  esac
  key="\${BASH_LINENO[*]} $word"
  case $BASH_COMMAND in *'"$@"'*) word="$word $*" ;; *) word=$BASH_COMMAND ;; esac
  printf '%s\t%s\0' "$key" "$word" >>${folder}/commands
  [ "$key" != ${target} ] || : >${folder}/reached
}
set -T
trap 'fault_step "$@"' DEBUG
${script}`;

/** Probes and waits change nothing, and are not counted. An upload and a script that starts no program count as one command. */
export function createCommandFaults() {
  let current: { target?: string | undefined; scripts: string[]; commands: Map<string, Command> } | undefined;

  async function observe<T>(host: string, shape: string, run: (trace: (script: Script) => Script) => Promise<T>) {
    if (current === undefined) return run((script) => script);
    const { target = '', scripts, commands } = current;
    const name = `${host} ${shape}`;
    const prefix = `${name} #${scripts.filter((earlier) => earlier === name).length}: `;
    scripts.push(name);
    const folder = await tempDir();
    writeFileSync(join(folder, 'commands'), '');
    const position = target.startsWith(prefix) ? target.slice(prefix.length) : '';
    const result = await run((script) => sh`exec bash -c ${traced(script, folder, position).text}`);
    const rows = readFileSync(join(folder, 'commands'), 'utf8').split('\0').filter(Boolean);
    const found = rows.length === 0 ? [['end', shape]] : rows.map((row) => row.split('\t'));
    for (const [index, [key, text = '']] of found.entries())
      commands.set(prefix + key, { host, key: prefix + key, text, isLast: index === found.length - 1 });
    if (position === 'end' || existsSync(join(folder, 'reached'))) throw commandFailed('injected failure', {});
    return result;
  }

  const wrap = (session: Session): Session => ({
    ...session,
    upload: (from, to) => observe(session.host, 'upload', () => session.upload(from, to)),
    run(scripts, options) {
      const [script, ...probes] = scripts;
      if (script === undefined || options?.repeatable || script.text.includes('konverge_wait '))
        return session.run(scripts, options);
      const shape = `script of ${script.text.split('\n').length} lines`;
      return observe(session.host, shape, (trace) => session.run([trace(script), ...probes], options));
    },
  });

  /** Returns the commands that ran, and the operation's error. */
  async function record(operation: () => Promise<unknown>, failAfter?: Command) {
    const commands = new Map<string, Command>();
    current = { target: failAfter?.key, scripts: [], commands };
    const error = await operation().then(() => undefined, String);
    current = undefined;
    return { commands: [...commands.values()], error };
  }

  return { wrap, record };
}
