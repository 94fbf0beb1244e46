// Reads inventories with the Python API of the real ansible-core.

import { join } from 'node:path';
import { expandPath } from '../../../lib/ansible/config.ts';
import { revealAll } from '../../../lib/core/objects.ts';
import type { Host } from '../../../lib/inventory/types.ts';

export const oracle = join(import.meta.dirname, 'oracle.py');

export interface Outcome<T = unknown> {
  readonly value?: T;
  readonly error?: string;
  /** The name of a lookup that the oracle does not run. */
  readonly lookup?: string;
}

type Connection = Record<
  'host' | 'port' | 'remote_user' | 'private_key_file' | 'password' | 'become_pass' | 'connection',
  string | number | null
>;

export interface OracleResult {
  readonly error?: string;
  readonly groups: Record<string, string[]>;
  readonly hosts: Record<string, { connection: Outcome<Connection>; vars: Record<string, Outcome> }>;
}

const toText = (value: string | number | null | undefined) => String(value ?? '');
const toPath = (path: string | number | null | undefined) => (path ? expandPath(String(path), '/', process.env) : '');

/** Both functions give connection settings the same form. */
export const ansibleConnection = (options: Connection) => ({
  host: toText(options.host),
  port: toText(options.port),
  user: toText(options.remote_user),
  identity: toPath(options.private_key_file),
  password: toText(options.password),
  becomePassword: toText(options.become_pass),
  local: options.connection === 'local',
});

export const konvergeConnection = ({ address, ssh, become, local }: Host) => ({
  host: ssh.host ?? address,
  port: toText(ssh.port),
  user: toText(ssh.user),
  identity: toPath(ssh.identity),
  password: revealAll(ssh.password) ?? '',
  becomePassword: revealAll(become.password) ?? '',
  local,
});
