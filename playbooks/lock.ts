#!/usr/bin/env node
import { runLockCommand } from 'konverge';
import { lockNetwork } from 'konverge/cluster';
import { site } from './site.ts';
import { upgrade } from './upgrade.ts';

export const description = 'Pin the checksums of charts, manifests and downloads in the lock file.';

await runLockCommand(import.meta, { playbooks: [site, upgrade], network: lockNetwork });
