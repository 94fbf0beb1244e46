#!/usr/bin/env node
import { main, playbook } from 'konverge';
import { clusterGuard, encryptionPlay, isClusterHost } from 'konverge/cluster';
import type { inventory } from '../hosts.ts';

/** Replaces the key that encrypts Secrets in etcd. See docs/operations/encryption.md. */
export const rotateKey = playbook<typeof inventory, 'etcd' | 'workers'>(
  'rotate-key',
  (cluster) => [encryptionPlay('rotate', cluster)],
  {
    optional: ['etcd', 'workers'],
    scope: isClusterHost,
    guard: clusterGuard,
    description: 'Encrypt all Secrets in etcd with a new key.',
  },
);

await main(import.meta, rotateKey);
