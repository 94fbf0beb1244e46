#!/usr/bin/env -S node --import tsx
import { bundles } from 'konverge';
import { bundleSources } from 'konverge/cluster';
import { mirrors } from './mirror.ts';
import { site } from './site.ts';

// All that these playbooks take from the internet, in a folder: npx tsx playbooks/bundle.ts bundle --for debian12/amd64
await bundles(import.meta, { playbooks: [mirrors, site], sources: bundleSources });
