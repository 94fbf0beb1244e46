#!/usr/bin/env node
import { main, withFlags, z } from 'konverge';
import { rotateCaPlaybook } from 'konverge/cluster';

const flags = z.strictObject({
  finish: z.boolean().default(false).describe('run the last stage, after which the old CAs are rejected'),
  force: z.boolean().default(false).describe('continue although pods or Secrets may still use the old CAs'),
});

/** See docs/operations/certificate-authorities.md. */
export const rotateCaCommand = withFlags({
  description: "Replace the cluster's CAs and its service account key, in two runs.",
  flags,
  book: rotateCaPlaybook,
  consent: ([first], { finish }) => ({
    name: first?.vars.cluster.name ?? '',
    what: finish
      ? 'this invalidates every kubeconfig and service account token from before the rotation'
      : 'this starts a rotation of the CAs, which cannot be undone and needs a restart of the pods that use the API',
  }),
});

await main(import.meta, rotateCaCommand);
