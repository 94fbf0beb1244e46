#!/usr/bin/env node
import { initRepository } from 'konverge';
import { initOptions } from 'konverge/cluster';

export const description = 'Create a project: inventory, vars and a site playbook.';

await initRepository(import.meta, initOptions());
