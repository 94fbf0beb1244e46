import { createCipheriv, createHmac, pbkdf2Sync } from 'node:crypto';
import { chmodSync } from 'node:fs';
import { join } from 'node:path';
import { z } from 'zod';
import { fromAnsible } from '../../lib/ansible/from-ansible.ts';
import { groupVars } from '../../lib/inventory/define.ts';
import type { LoadOptions } from '../../lib/inventory/load.ts';
import { createInventoryFolder, loadFromFolder } from './inventory.ts';

/** Creates a temporary folder with these files. Those that start with `#!` are executable. */
export function createRepository(files: Readonly<Record<string, string>>): string {
  const entries = Object.entries(files);
  const folder = createInventoryFolder(Object.fromEntries(entries.map(([name, text]) => [`/${name}`, text])));
  for (const [name, text] of entries) if (text.startsWith('#!')) chmodSync(join(folder, name), 0o755);
  return folder;
}

export async function loadRepository(
  repository: string,
  schema: z.ZodType<Record<string, unknown>> = z.record(z.string(), z.unknown()),
  { paths = ['inventory'], ...options }: Partial<LoadOptions> & { readonly paths?: readonly string[] } = {},
) {
  const definition = fromAnsible(paths, { repository, groups: {}, vars: groupVars('group_vars', schema) });
  return loadFromFolder(repository, definition, options);
}

export const printingScript = (data: unknown): string => `#!/bin/sh\ncat <<'END'\n${JSON.stringify(data)}\nEND\n`;

export const vaultFiles = { 'ansible.cfg': '[defaults]\nvault_password_file = password\n', password: 'sesame\n' };

/** A stub of `ansible-vault encrypt`. The differential tests check that Ansible reads its output. */
export function encryptVault(plaintext: string | Uint8Array, password = 'sesame'): string {
  const salt = Buffer.alloc(32, 7);
  const keys = pbkdf2Sync(password, salt, 10_000, 80, 'sha256');
  const bytes = Buffer.from(plaintext);
  const padding = 16 - (bytes.length % 16);
  const cipher = createCipheriv('aes-256-ctr', keys.subarray(0, 32), keys.subarray(64));
  const data = cipher.update(Buffer.concat([bytes, Buffer.alloc(padding, padding)]));
  const parts = [salt, createHmac('sha256', keys.subarray(32, 64)).update(data).digest(), data];
  return `$ANSIBLE_VAULT;1.1;AES256\n${Buffer.from(parts.map((part) => part.toString('hex')).join('\n')).toString('hex')}\n`;
}

export const vaultValue = (...args: Parameters<typeof encryptVault>): string =>
  `!vault ${JSON.stringify(encryptVault(...args))}`;
