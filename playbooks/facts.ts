#!/usr/bin/env node
import { showFacts } from 'konverge';

export const description = 'Show the facts that konverge gathers from each host.';

await showFacts(import.meta, { optional: ['etcd', 'workers'] });
