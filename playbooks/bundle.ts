#!/usr/bin/env node
import { runBundleCommand } from 'konverge';
import { bundleSources } from 'konverge/cluster';
import { mirrorPlaybook } from './mirror.ts';
import { site } from './site.ts';
import { upgrade } from './upgrade.ts';

export const description = 'Download everything the hosts need into an offline bundle.';

await runBundleCommand(import.meta, { playbooks: [mirrorPlaybook, site, upgrade], sources: bundleSources });
