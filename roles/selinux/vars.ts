import { z } from 'zod';

export const selinuxMode = z
  .enum(['permissive', 'enforcing'])
  .default('permissive')
  .describe(
    'permissive: log denials without enforcing them. enforcing: leave SELinux unchanged; you must supply a policy for keepalived and haproxy',
  );

export const selinuxVars = z.strictObject({ mode: selinuxMode });
