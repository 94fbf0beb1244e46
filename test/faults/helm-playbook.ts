// The playbook of helm.lab.test.ts. KONVERGE_TEST_RELEASE holds the options of its release, as JSON.

import { helmRelease, helmReleaseAbsent, main, play, playbook, secret, tasks, z } from 'konverge';
import { roleVars } from 'konverge/cluster';
import { adminConf } from 'konverge/kubernetes';
import { helm } from 'konverge/roles';
import type { inventory } from '../lab/variants/shape.ts';

const { name, isAbsent, values, ...options } = z
  .object({
    name: z.string(),
    isAbsent: z.boolean().default(false),
    chart: z.object({
      repository: z.string(),
      name: z.string(),
      version: z.string(),
      sha256: z.string(),
      plainHttp: z.boolean(),
    }),
    values: z.record(z.string(), z.unknown()),
    timeout: z.number().optional(),
  })
  .parse(JSON.parse(process.env['KONVERGE_TEST_RELEASE'] ?? '{}'));

const target = { kubeconfig: adminConf, namespace: name };

const release = tasks('release', async ({ ensure }) => {
  await ensure(
    isAbsent
      ? helmReleaseAbsent(name, target)
      : helmRelease(name, { ...target, ...options, values: { ...values, token: secret('lab-token') } }),
  );
});

await main(
  import.meta,
  playbook<typeof inventory, 'etcd' | 'workers'>(
    'helm',
    ({ group }) => [play('Manage a release', group('controlPlane'), [helm.for(roleVars(group).helm), release])],
    { optional: ['etcd', 'workers'] },
  ),
);
