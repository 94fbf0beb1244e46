import { defineRole, file, pkg, z } from 'konverge';

export const baseVars = z.strictObject({
  contact: z.string().default('root').describe('who is responsible for the host; shown at login'),
  packages: z.array(z.string()).default([]).describe('packages to install'),
});

/** Installs packages and writes the message that users see at login. */
export const base = defineRole({
  name: 'base',
  dir: import.meta.dirname,
  vars: baseVars,
  async run({ ensure, host, template }, { contact, packages }) {
    await ensure(
      packages.length > 0 && pkg(packages),
      file('/etc/motd', { content: template('motd.ejs', { name: host.name, contact }) }),
    );
  },
});
