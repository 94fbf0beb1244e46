import { z } from 'zod';

export const selinuxMode = z
  .enum(['permissive', 'enforcing'])
  .describe(
    'permissive: log denials without enforcing them. enforcing: leave SELinux unchanged; you must supply a policy for keepalived and haproxy',
  );

export const selinuxVars = z.strictObject({
  mode: z
    .enum([...selinuxMode.options, 'unmanaged'])
    .default('permissive')
    .describe(`${selinuxMode.description}. unmanaged: leave it unchanged, whatever its mode`),
});
