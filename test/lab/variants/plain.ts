import { defineInventory, groupVars, secret } from 'konverge';
import { z } from 'zod';
import { hostEntry } from '../host-entry.ts';
import { containerHosts, containerNames } from '../layout.ts';
import { asUser } from './variant.ts';

/** Hosts without a cluster, as LAB_PLAIN describes them in JSON. They are logged in to as root, unless `sudo` names a user. */
const schema = z.strictObject({
  hosts: z.array(z.enum(containerNames)),
  sudo: z.strictObject({ user: z.string(), password: z.string().optional() }).optional(),
});
const { hosts, sudo } = schema.parse(JSON.parse(process.env['LAB_PLAIN'] ?? '{"hosts":["xn01"]}'));

const entries = hosts.map((name) => {
  const entry = { address: containerHosts[name].address, ssh: hostEntry(name).ssh };
  if (sudo === undefined) return [name, entry] as const;
  const password = sudo.password === undefined ? {} : { password: secret(sudo.password) };
  return [name, asUser(sudo.user, { method: 'sudo', ...password })(entry)] as const;
});

export const inventory = defineInventory({
  vars: groupVars('plain_vars', z.strictObject({})),
  hosts: Object.fromEntries(entries),
  groups: {},
});
