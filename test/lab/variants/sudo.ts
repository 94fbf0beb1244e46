import { secret } from 'konverge';
import { users } from '../layout.ts';
import { asUser, variant } from './variant.ts';

/** Logs in as a sudo user on every host. Only wn02 requires a password. */
const plain = asUser(users.sudoer);

export const inventory = variant({
  mn01: plain,
  mn02: plain,
  mn03: plain,
  wn01: plain,
  wn02: asUser(users.passwordSudoer.name, { method: 'sudo', password: secret(users.passwordSudoer.password) }),
});
