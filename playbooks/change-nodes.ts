#!/usr/bin/env node
import { main, withFlags, z } from 'konverge';
import { changeNodesPlaybook } from 'konverge/cluster';
import { site } from './site.ts';

const flags = z.strictObject({
  drain: z
    .string()
    .optional()
    .describe('only take these nodes out of service, before their addresses change')
    .meta({ examples: ['cp2,worker1'] }),
});

/** See docs/operations/change-nodes.md. */
export const changeNodesCommand = withFlags({
  description: 'Apply the addresses and roles of nodes that have changed in hosts.ts.',
  flags,
  book: ({ drain }) => changeNodesPlaybook(site, { drain: drain?.split(',') ?? [] }),
  consent: ([first], { drain }) => ({
    name: first?.vars.cluster.name ?? '',
    what:
      drain === undefined
        ? 'this restarts the nodes whose address has changed, and drains and resets those whose role has changed'
        : `this takes ${drain} out of service`,
  }),
});

await main(import.meta, changeNodesCommand);
