// The playbook of role-rollback.lab.test.ts. KONVERGE_TEST_STEP has the name of one role and its vars, as JSON.

import { main, play, playbook, z } from 'konverge';
import { buildkit, chrony, containerd, haproxy, keepalived, kubeletConfig, localHaproxy } from 'konverge/roles';
import type { inventory } from '../lab/variants/plain.ts';

const roles = {
  buildkit,
  chrony,
  containerd,
  haproxy,
  keepalived,
  'kubelet-config': kubeletConfig,
  'local-haproxy': localHaproxy,
};

// The role checks its vars.
const [name, vars] = z
  .tuple([z.custom<keyof typeof roles>(), z.custom<never>()])
  .parse(JSON.parse(process.env['KONVERGE_TEST_STEP'] ?? ''));

await main(
  import.meta,
  playbook<typeof inventory>('role', ({ all }) => [play(name, all, [roles[name](vars)])]),
);
