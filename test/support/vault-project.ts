import { cpSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../architecture/imports.ts';
import { repository } from '../docs/pages.ts';

/** A user project whose only role, `vault`, handles secrets in each way that a role can. */
export interface VaultProject {
  readonly folder: string;
  /** The directory on the host that the role writes to. */
  readonly host: string;
  /** The command line that runs the playbook. */
  readonly command: readonly string[];
  /** Writes a file with mode 600. */
  readonly write: (name: string, text: string) => void;
  readonly remove: () => void;
}

export interface Login {
  readonly ssh: {
    readonly port: number;
    readonly user: string;
    readonly knownHosts: string;
    readonly identity?: string;
    readonly password?: string;
  };
  readonly become?: { readonly password?: string };
}

/** Creates the project in a temporary directory, with one host. The caller writes its group_vars. */
export function createVaultProject({ ssh, become = {} }: Login): VaultProject {
  const folder = repository(new Map());
  cpSync(join(root, 'test/fixtures/vault'), folder, { recursive: true });
  const write = (name: string, text: string): void => writeFileSync(join(folder, name), text, { mode: 0o600 });
  for (const name of ['group_vars', 'host', 'tmp']) mkdirSync(join(folder, name));
  write('login.json', JSON.stringify({ ssh, become }));
  const tsx = join(root, 'node_modules/tsx/dist/loader.mjs');
  return {
    folder,
    host: join(folder, 'host'),
    command: [process.execPath, '--import', tsx, join(folder, 'playbooks/vault.ts')],
    write,
    remove: () => rmSync(folder, { recursive: true, force: true }),
  };
}
