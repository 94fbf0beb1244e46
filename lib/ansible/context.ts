import { getOrAdd } from '../core/objects.ts';
import type { TextProblem } from '../core/text.ts';
import type { VaultDecryptor } from '../inventory/decryption.ts';
import { type AnsibleConfig, openConfig } from './config.ts';
import { runScript } from './run-script.ts';
import { createVaultDecryptor } from './vault.ts';
import { type Rules, selectRules } from './version.ts';

/** What an inventory may use apart from its files. Without a member, the input that needs it is refused. */
export interface AnsibleContext {
  /** The version that the project names. */
  readonly ansibleVersion?: string | undefined;
  /** Default: those of ansible-core 2.17. */
  readonly rules?: Rules;
  readonly config?: AnsibleConfig;
  readonly decryptVault?: VaultDecryptor;
  readonly runScript?: (path: string, ...args: readonly string[]) => Buffer | TextProblem;
}

type CompleteContext = AnsibleContext & Required<Omit<AnsibleContext, 'ansibleVersion'>>;

/** Creates the context of Ansible in `folder`. An inventory with `!age` is read again, so the output of scripts is kept. */
export function createContext(folder: string, ansibleVersion?: string): CompleteContext {
  const config = openConfig(folder, process.env);
  const outputs = new Map<string, Buffer | TextProblem>();
  return {
    ansibleVersion,
    rules: selectRules(ansibleVersion),
    config,
    decryptVault: createVaultDecryptor(config, folder, process.env),
    runScript: (path, ...args) => getOrAdd(outputs, JSON.stringify([path, args]), () => runScript(path, args, folder)),
  };
}
