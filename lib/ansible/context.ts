import type { TextProblem } from '../core/text.ts';
import type { VaultDecryptor } from '../inventory/decryption.ts';
import type { MapTree, VarTree } from '../inventory/tree.ts';
import { type AnsibleConfig, type ConfigValue, expandPath, openConfig } from './config.ts';
import { runScript } from './run-script.ts';
import { createVaultDecryptor, readPassword } from './vault.ts';
import { type Rules, selectRules } from './version.ts';

/** What is known only when a run loads the inventory. */
export interface RunInput {
  /** The vars of `-e`. */
  readonly overrides?: MapTree | undefined;
  /** The hosts and groups according to the installed Ansible, in the format of an inventory script. */
  readonly listing?: MapTree;
  /** For each host, the vars that the installed Ansible has resolved. Undefined removes a var. */
  readonly answers?: ReadonlyMap<string, ReadonlyMap<string, VarTree | undefined>>;
}

/** What an inventory may use apart from its files. Without a member, the input that needs it is refused. */
export interface AnsibleContext extends RunInput {
  /** The version that the project names. */
  readonly ansibleVersion?: string | undefined;
  /** Default: those of ansible-core 2.17. */
  readonly rules?: Rules;
  readonly config?: AnsibleConfig;
  readonly decryptVault?: VaultDecryptor;
  readonly runScript?: (path: string, ...args: readonly string[]) => Buffer | TextProblem;
  /** Reads or runs the password file that a setting names. */
  readonly readPasswordFile?: (setting: ConfigValue) => Buffer | TextProblem;
}

export type CompleteContext = AnsibleContext & Required<Omit<AnsibleContext, 'ansibleVersion' | keyof RunInput>>;

/** Creates the context of Ansible in `folder`. An inventory with `!age` is read again, so the output of scripts is kept. */
export function createContext(folder: string, ansibleVersion?: string): CompleteContext {
  const config = openConfig(folder, process.env);
  const outputs = new Map<string, Buffer | TextProblem>();
  return {
    ansibleVersion,
    rules: selectRules(ansibleVersion),
    config,
    decryptVault: createVaultDecryptor(config, folder, process.env),
    runScript: (path, ...args) =>
      outputs.getOrInsertComputed(JSON.stringify([path, args]), () => runScript(path, args, folder)),
    readPasswordFile: ({ text, folder: base }) =>
      outputs.getOrInsertComputed(text, () => readPassword(expandPath(text, base, process.env), folder)),
  };
}
