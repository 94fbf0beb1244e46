import { authorizedKeys, defineRole, file, group, pkg, sh, user, userAbsent, z } from 'konverge';

export const adminsVars = z.strictObject({
  users: z.record(z.string(), z.strictObject({ comment: z.string().default(''), keys: z.array(z.string()).min(1) })),
  former: z.array(z.string()).default([]).describe('accounts to remove'),
});

/** Creates administrators who log in with a key and may use sudo. */
export const admins = defineRole({
  name: 'admins',
  vars: adminsVars,
  async run({ ensure }, { users, former }) {
    await ensure(
      pkg('sudo'),
      group('admins'),
      file('/etc/sudoers.d/admins', {
        content: '%admins ALL=(ALL) NOPASSWD: ALL\n',
        mode: 0o440,
        validate: (candidate) => sh`visudo -cf ${candidate}`,
      }),
      Object.entries(users).map(([name, { comment, keys }]) => [
        user(name, { comment, groups: ['admins'], shell: '/bin/bash' }),
        authorizedKeys(name, keys, { exclusive: true }),
      ]),
      former.map((name) => userAbsent(name)),
    );
  },
});
