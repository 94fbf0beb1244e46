#!/usr/bin/env -S node --import tsx
import { initRepository } from 'konverge';

export const description = 'Create a project: inventory, vars and a site playbook.';

await initRepository(import.meta);
