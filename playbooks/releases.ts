#!/usr/bin/env node
import { runReleasesCommand } from 'konverge';
import { lockNetwork } from 'konverge/cluster';
import { site } from './site.ts';

export const description = 'List the component versions for each Kubernetes release.';

await runReleasesCommand(import.meta, { playbooks: [site], network: lockNetwork });
