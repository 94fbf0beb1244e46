// The resources behind 962a6bba/receipts.tgz in test/fixtures/formats. Changing them invalidates that state.

import { hash } from 'node:crypto';
import { commandOnce, download, reboot, sh, unarchive } from '../../../lib/index.ts';

export const migration = (run = sh`echo migrated >>/srv/log`) => commandOnce('migrate', { once: '001', run });

export const tool = (url: string) => download('/srv/tool', { urls: [url], sha256: hash('sha256', 'tool 1\n') });

export const unpackedSite = () => unarchive('/srv/www', { onHost: '/srv/site.tar' });

export const singleReboot = () => reboot({ once: 'ticket 7' });
