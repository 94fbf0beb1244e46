import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parse } from 'yaml';
import { z } from 'zod';
import { mirrorVar } from '../cluster/core/mirrors.ts';
import { openNetwork } from '../commands/lock/http.ts';
import { proposeReleases } from './catalogue/propose.ts';
import type { Mirror } from './catalogue/releases.ts';

// Prints the patch releases that are newer than the catalogue's defaults, with their checksums. See docs/maintaining.md.

const usage = 'usage: scripts/catalogue.ts SOURCE, which is `upstream` or a vars file that sets `mirror`';

/** Returns 0 if the catalogue is up to date, 1 if there are newer releases, and 2 if the check is incomplete. */
async function printProposals(mirror: Mirror): Promise<number> {
  const workDir = mkdtempSync(join(tmpdir(), 'konverge-catalogue-'));
  try {
    const results = await proposeReleases(openNetwork({}, workDir), mirror);
    const proposals = results.flatMap(({ proposal }) => proposal ?? []);
    const failures = results.flatMap((result) => result.failures);
    for (const proposal of proposals) console.log(proposal);
    for (const failure of failures) console.error(`not checked: ${failure}`);
    if (failures.length > 0) return 2;
    if (proposals.length === 0) console.log('the catalogue is up to date');
    return proposals.length === 0 ? 0 : 1;
  } finally {
    rmSync(workDir, { recursive: true });
  }
}

function readMirror(source: string): Mirror {
  if (source === 'upstream') return source;
  const { mirror } = z.looseObject({ mirror: z.unknown() }).parse(parse(readFileSync(source, 'utf8')));
  if (mirror === undefined) throw new Error(`${source} does not set mirror`);
  return mirrorVar.parse(mirror);
}

try {
  const [source, ...extra] = process.argv.slice(2);
  if (source === undefined || extra.length > 0) throw new Error(usage);
  process.exitCode = await printProposals(readMirror(source));
} catch (error) {
  console.error(error instanceof z.ZodError ? z.prettifyError(error) : String(error));
  process.exitCode = 2;
}
