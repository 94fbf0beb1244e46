import { defineRole, file, service, sh, z } from 'konverge';

export const sshdVars = z.strictObject({
  rootLogin: z.enum(['no', 'prohibit-password']).default('prohibit-password'),
  maxAuthTries: z.int().min(1).default(4),
});

const units = { debian: 'ssh.service', rhel: 'sshd.service' };

/** Allows only logins with a key. */
export const sshd = defineRole({
  name: 'sshd',
  dir: import.meta.dirname,
  vars: sshdVars,
  async run({ ensure, facts, template }, vars) {
    // sshd uses the first value that it reads, so this file sorts before those of the distribution.
    const hardening = file('/etc/ssh/sshd_config.d/00-hardening.conf', {
      content: template('hardening.conf.ejs', vars),
      mode: 0o600,
    });
    // Where ssh.socket listens for sshd, as on Ubuntu, a new Port also needs a daemon-reload and a restart of that socket.
    await ensure(hardening, service(units[facts.os.family], { reloadOn: [hardening], validate: sh`sshd -t` }));
  },
});
