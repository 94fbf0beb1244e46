import { defineRole, file, z } from 'konverge';
import { jinja } from 'konverge/ansible';

export const motdVars = z.strictObject({ motd_contact: z.string(), operators: z.array(z.string()) });

export const motd = defineRole({
  name: 'motd',
  dir: import.meta.dirname,
  vars: motdVars,
  run: ({ ensure, template }, vars) => ensure(file('/etc/motd', { content: template('motd.j2', jinja(vars)) })),
});
