#!/usr/bin/env -S node --import tsx
import { runBundleCommand } from 'konverge';
import { bundleSources } from 'konverge/cluster';
import { mirrors } from './mirror.ts';
import { site } from './site.ts';

export const description = 'Download all that the hosts need into an offline bundle.';

await runBundleCommand(import.meta, { playbooks: [mirrors, site], sources: bundleSources });
