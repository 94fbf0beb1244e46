import { z } from 'zod';
import { defineRole, fields, precondition, type Resource, refused, sh } from '../../lib/index.ts';
import { bundleMetadataName, checkFormatVersion, sections } from '../../lib/internal.ts';

const bundleVerifyVars = z.strictObject({
  folder: fields.absolutePath.describe('directory of the bundle on this host'),
});

/** Verifies the checksums of the offline bundle on the host. Changes nothing. */
export const bundleVerify = defineRole({
  name: 'bundle-verify',
  vars: bundleVerifyVars,
  run: async ({ ensure }, { folder }) => {
    await ensure(intactBundle(folder));
  },
});

interface BundleState {
  /** Content of the metadata file, or an empty string if there is none. */
  readonly metadata: string;
  /** Missing or modified files, or undefined if there is no complete bundle. */
  readonly damaged: readonly string[] | undefined;
}

const maxListedFiles = 5;

/** Requires every file listed in the bundle's SHA256SUMS to pass sha256sum(1). */
function intactBundle(folder: string): Resource<BundleState> {
  return precondition('bundle', folder, {
    probe: sections(
      'bundle',
      {
        metadata: sh`cat ${`${folder}/${bundleMetadataName}`} 2>/dev/null`,
        missing: sh`cd ${folder} 2>/dev/null && [ -f SHA256SUMS ] || { echo yes; exit 0; }`,
        failed: sh`sha256sum -c --quiet SHA256SUMS 2>/dev/null || :`,
      },
      (output) => {
        const failed = output('failed').split('\n').filter(Boolean);
        return {
          metadata: output('metadata').replaceAll('\n', ''),
          damaged: output('missing') === '' ? failed.map((line) => line.replace(/: FAILED.*$/, '')) : undefined,
        };
      },
    ),
    refuse({ metadata, damaged }) {
      const newer = checkFormatVersion('bundle', `the bundle in ${folder}`, metadata);
      if (newer !== undefined) return refused(newer.message, { fix: newer.fix });
      if (damaged === undefined) {
        return refused(`no complete bundle found in ${folder}`, {
          fix: `create one with npx konverge bundle and copy it to the host: scp -r bundle/. HOST:${folder}/`,
        });
      }
      if (damaged.length === 0) return undefined;
      const more = damaged.length > maxListedFiles ? ` and ${damaged.length - maxListedFiles} more` : '';
      return refused(`the bundle in ${folder} is damaged: ${damaged.slice(0, maxListedFiles).join(', ')}${more}`, {
        fix: 'copy these files again; check the original with npx konverge bundle DIR --verify',
      });
    },
  });
}
