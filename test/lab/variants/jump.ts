import { secret } from 'konverge';
import { hosts, users } from '../layout.ts';
import { asUser, variant } from './variant.ts';

/**
 * wn02 is reached through mn01 as a bastion, as a user who needs a sudo password. LAB_LOCKED_KEY is the path of an
 * encrypted private key that is loaded in ssh-agent.
 */
const encryptedKey = process.env['LAB_LOCKED_KEY'];

export const inventory = variant({
  wn02: (entry) => ({
    ...asUser(users.passwordSudoer.name, { method: 'sudo', password: secret(users.passwordSudoer.password) })(entry),
    ssh: {
      ...entry.ssh,
      host: hosts.wn02.address,
      port: 22,
      user: users.passwordSudoer.name,
      jump: `${users.sudoer}@127.0.0.1:${hosts.mn01.port}`,
      ...(encryptedKey === undefined ? {} : { identity: encryptedKey }),
    },
  }),
});
