import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { refused } from '../core/errors.ts';
import {
  describeExpiry,
  isExtension,
  isRenewalDue,
  listFingerprints,
  unknownFingerprints,
} from '../resources/packages/key-expiry.ts';
import { readKeys } from '../resources/packages/openpgp.ts';
import { sh } from '../script/sh.ts';
import { hashFile } from './checksums.ts';
import { shell } from './local-shell.ts';
import { type BundleFile, type Store, scratch } from './store.ts';

/**
 * Replaces a key of the bundle that is about to expire with the first extended copy that a source has, and reports the result.
 * @throws Refused when a source has a key with another fingerprint; the bundle keeps its key
 */
export async function renewKey(store: Store, { path, urls }: BundleFile): Promise<void> {
  const now = Date.now() / 1000;
  const file = join(store.folder, path);
  const kept = readKeys(readFileSync(file));
  if (!isRenewalDue(kept, now)) return;
  const candidate = join(scratch(store, 'key'), 'candidate');
  const current = `${path}: the key ${describeExpiry(kept, now)}`;
  for (const url of urls) {
    const { code, stderr } = await shell(sh`curl -fsSL --connect-timeout 20 --max-time 120 -o ${candidate} ${url}`);
    if (code !== 0) {
      store.warn(`${path}: ${url}: ${stderr.trim()}`);
      continue;
    }
    const offered = readKeys(readFileSync(candidate));
    const unknown = unknownFingerprints(kept, offered);
    if (unknown.length > 0) {
      throw refused(`${current}, and the key at ${url} has another fingerprint; the bundle's key was kept`, {
        said: `in the bundle: ${listFingerprints(kept).join(', ')}\noffered:       ${unknown.join(', ')}`,
        fix: `check the offered fingerprint with the publisher. If it is theirs, make the bundle in a new folder; otherwise correct the key's URL`,
      });
    }
    if (isExtension(kept, offered, now)) {
      store.put(path, candidate, await hashFile(candidate));
      store.warn(`${current}; renewed from ${url}, it now ${describeExpiry(offered, now)}`);
      return;
    }
  }
  store.warn(`${current}, and no source has an extended copy`);
}
