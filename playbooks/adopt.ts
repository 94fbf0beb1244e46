#!/usr/bin/env node
import { main, withFlags, z } from 'konverge';
import { adoptPlaybook } from 'konverge/cluster';
import { site } from './site.ts';

const flags = z.strictObject({
  accept: z
    .string()
    .default('')
    .describe('continue despite these refusals; a comma-separated list')
    .meta({ examples: ['kube-vip.yaml'] }),
  clean: z.boolean().default(false).describe('only delete the replaced files, after the adoption'),
});

/** See docs/operations/adopt.md. */
export const adoptCommand = withFlags({
  description: 'Take over a running kubeadm or Kubespray cluster, one node at a time.',
  flags,
  book: ({ accept, clean }) => adoptPlaybook(site, { accept: accept.split(','), clean }),
});

await main(import.meta, adoptCommand);
