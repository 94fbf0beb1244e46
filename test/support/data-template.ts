// The installation of a database server's data directory takes seconds, so tests copy one that is installed once.

import { hash } from 'node:crypto';
import { existsSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { type Script, sh } from '../../lib/index.ts';
import { runOn } from './resource-harness.ts';

/** Sandboxes do not hide it, and the user postgres can reach it. */
const parent = '/usr/lib/konverge-test/data-templates';

/**
 * Returns the data directory that `install` creates as `data` in its working directory. It is kept for later runs, until
 * the script or the `server` program changes.
 */
export async function dataTemplate(server: string, install: Script): Promise<string> {
  const folder = join(parent, hash('sha256', `${server} ${statSync(server).ctimeMs} ${install.text}`).slice(0, 16));
  const data = join(folder, 'data');
  if (existsSync(join(folder, 'complete'))) return data;

  const script = sh`set -e
umask 022; mkdir -p ${folder}; cd ${folder}
exec 9<.; flock 9
[ ! -e complete ] || exit 0
rm -rf data
${install}
touch complete`;
  const { code, stdout, stderr } = await runOn('dash', script);
  if (code !== 0) throw new Error(`${install.text} failed:\n${stdout.toString()}${stderr.toString()}`);
  return data;
}
