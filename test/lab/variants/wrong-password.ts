import { secret } from 'konverge';
import { users } from '../layout.ts';
import { asUser, variant } from './variant.ts';

export const inventory = variant({
  wn02: asUser(users.passwordSudoer.name, { method: 'sudo', password: secret('not-the-password') }),
});
