import { defineRole, file, loginCheck, service, sh, unit, withRollback, z } from 'konverge';

export const sshdVars = z.strictObject({
  rootLogin: z.enum(['no', 'prohibit-password']).default('prohibit-password'),
  maxAuthTries: z.int().min(1).default(4),
  /** Default: the port that the host has. The firewall, and SELinux on RHEL, must already permit a new one. */
  port: z.int().min(1).max(65_535).optional(),
});

/** Allows only logins with a key. The host undoes a change after which konverge cannot log in. */
export const sshd = defineRole({
  name: 'sshd',
  dir: import.meta.dirname,
  vars: sshdVars,
  async run({ ensure, facts, template }, vars) {
    const { port } = vars;
    const isDebian = facts.os.family === 'debian';
    const validate = sh`sshd -t`;

    // sshd uses the first value that it reads, so this file sorts before those of the distribution.
    const hardening = file('/etc/ssh/sshd_config.d/00-hardening.conf', {
      content: template('hardening.conf.ejs', { ...vars, port }),
      mode: 0o600,
    });
    // Where ssh.socket is active, as on Ubuntu, systemd listens for sshd. Elsewhere, this drop-in has no effect.
    const listener = unit('ssh.socket', { dropIn: 'port', content: template('port.conf.ejs', { port }) });

    await ensure(
      withRollback(
        hardening,
        isDebian && [listener, service('ssh.socket', { running: 'any', restartOn: [hardening, listener], validate })],
        // A reload ends an sshd that ssh.socket has started on Debian 12. A restart keeps the open sessions.
        service(isDebian ? 'ssh.service' : 'sshd.service', { restartOn: [hardening], validate }),
        loginCheck(port === undefined ? {} : { port }),
      ),
    );
  },
});
