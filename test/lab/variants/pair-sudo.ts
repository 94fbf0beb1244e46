import { users } from '../layout.ts';
import { inventory as pair } from './pair.ts';
import { asUser } from './variant.ts';

/** The two-node cluster, with a sudo user instead of root. */
export const inventory = {
  ...pair,
  hosts: Object.fromEntries(Object.entries(pair.hosts).map(([name, entry]) => [name, asUser(users.sudoer)(entry)])),
};
