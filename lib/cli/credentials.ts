import { type ConnectOptions, findLockedKeys, type LockedKey } from '../connection/index.ts';
import { badInput } from '../core/errors.ts';
import { reveal, type Secret } from '../core/secret.ts';
import type { Host } from '../inventory/types.ts';
import { hasTerminal, promptSecret } from '../secrets/age.ts';
import type { HostFlags } from './host-flags.ts';

type PasswordFlags = Pick<HostFlags, 'askPass' | 'askBecomePass'>;

/** Hosts and connection options, completed with the passwords and passphrases that the user entered. */
export interface HostCredentials<H extends Host> {
  readonly hosts: readonly H[];
  readonly options: Pick<ConnectOptions, 'askPassphrase'>;
}

export interface Prompter {
  readonly isInteractive: () => boolean;
  readonly ask: (prompt: string) => Promise<Secret<string>>;
}

const terminalPrompter: Prompter = { isInteractive: hasTerminal, ask: promptSecret };
const maxPassphraseAttempts = 3;

/** Returns a source of prompters for consecutive runs. Each repeats the answers that the earlier ones got. */
export function rememberAnswers(prompter: Prompter = terminalPrompter): () => Prompter {
  const answers = new Map<string, Secret<string>>();
  return () => {
    const asked: string[] = [];
    return {
      isInteractive: prompter.isInteractive,
      async ask(prompt) {
        asked.push(prompt);
        const key = `${asked.filter((other) => other === prompt).length} ${prompt}`;
        const answer = answers.get(key) ?? (await prompter.ask(prompt));
        answers.set(key, answer);
        return answer;
      },
    };
  };
}

/** The hosts of hosts.ts and starter/cluster/hosts.ts. Other hosts may use their network, 192.0.2.0/24, as test setups do. */
const exampleAddresses: ReadonlyMap<string, string> = new Map([
  ['k8s-mn01', '192.0.2.11'],
  ['k8s-mn02', '192.0.2.22'],
  ['k8s-mn03', '192.0.2.33'],
  ['k8s-wn01', '192.0.2.100'],
  ['k8s-wn02', '192.0.2.200'],
  ['cp1', '192.0.2.11'],
  ['cp2', '192.0.2.12'],
  ['cp3', '192.0.2.13'],
  ['worker1', '192.0.2.21'],
  ['worker2', '192.0.2.22'],
  ['web1', '192.0.2.31'],
  ['web2', '192.0.2.32'],
  ['db1', '192.0.2.41'],
]);

/**
 * Prompts once for each password that the flags request and for each encrypted key that the `selected` hosts use.
 * A password applies to every host that has none in the inventory. Every command calls this before it connects.
 * @throws BadInput if a host has the name and address of an example host, or a flag needs a terminal and there is none
 * @throws Interrupted on Ctrl-C
 */
export async function collectCredentials<H extends Host>(
  hosts: readonly H[],
  selected: ReadonlySet<string>,
  flags: PasswordFlags,
  prompter: Prompter = terminalPrompter,
): Promise<HostCredentials<H>> {
  refuseExampleHosts(hosts);
  const withPasswords = await addPasswords(hosts, flags, prompter);
  if (!prompter.isInteractive()) return { hosts: withPasswords, options: {} };
  const passphrases = new Map<string, Secret<string>>();
  for (const key of await findLockedKeys(withPasswords.filter(({ name }) => selected.has(name)))) {
    const passphrase = await promptPassphrase(key, prompter);
    if (passphrase !== undefined) passphrases.set(key.file, passphrase);
  }
  const options = { askPassphrase: (file: string) => Promise.resolve(passphrases.get(file)) };
  return { hosts: withPasswords, options };
}

function refuseExampleHosts(hosts: readonly Host[]): void {
  const examples = hosts.filter(({ name, address }) => exampleAddresses.get(name) === address);
  if (examples.length === 0) return;
  const listed = examples.slice(0, 5).map(({ name, address }) => `${name} ${address}`);
  const more = examples.length > listed.length ? ` and ${examples.length - listed.length} more` : '';
  throw badInput(`the inventory still has example addresses: ${listed.join(', ')}${more}`, {
    fix: 'set the names and addresses of your hosts in hosts.ts, and for a cluster their network and an unused address (vip) in group_vars/all.yaml',
  });
}

async function addPasswords<H extends Host>(hosts: readonly H[], flags: PasswordFlags, prompter: Prompter) {
  const { askPass, askBecomePass } = flags;
  if (!askPass && !askBecomePass) return hosts;
  if (!prompter.isInteractive()) {
    throw badInput(`${askPass ? '--ask-pass' : '--ask-become-pass'} requires a terminal`, {
      fix: `run it in a terminal, or set ${askPass ? 'ssh' : 'become'}.password in hosts.ts`,
    });
  }
  const login = askPass ? await promptPassword('SSH password: ', prompter) : undefined;
  const become = askBecomePass ? await promptBecomePassword(login, prompter) : undefined;
  return hosts.map((host) => ({
    ...host,
    ssh: login === undefined ? host.ssh : { password: login, ...host.ssh },
    become: become === undefined ? host.become : { password: become, ...host.become },
  }));
}

async function promptBecomePassword(login: Secret<string> | undefined, prompter: Prompter): Promise<Secret<string>> {
  if (login === undefined) return promptPassword('sudo password: ', prompter);
  const password = await prompter.ask('sudo password (Enter to reuse the SSH password): ');
  return reveal(password) === '' ? login : password;
}

async function promptPassword(prompt: string, { ask }: Prompter): Promise<Secret<string>> {
  const password = await ask(prompt);
  if (reveal(password) !== '') return password;
  throw badInput('no password was entered', { fix: 'run it again, or omit --ask-pass and --ask-become-pass' });
}

/** Returns undefined if the key is skipped, which is also what happens without a terminal. */
async function promptPassphrase(key: LockedKey, { ask }: Prompter): Promise<Secret<string> | undefined> {
  for (let attempt = 0; attempt < maxPassphraseAttempts; attempt++) {
    const prefix = attempt === 0 ? '' : 'Incorrect passphrase. ';
    const passphrase = await ask(
      `${prefix}${key.isToken === true ? 'PIN for the token of' : 'Passphrase for key'} ${key.file} (Enter to skip this key): `,
    );
    if (reveal(passphrase) === '') return undefined;
    if (await key.acceptsPassphrase(passphrase)) return passphrase;
  }
  return undefined;
}
