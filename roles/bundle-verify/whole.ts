import { precondition, type Resource, refused, sh } from '../../lib/index.ts';
import { bundleMetadataName, checkFormatVersion } from '../../lib/internal.ts';

interface BundleState {
  /** the content of its metadata file; empty when it has none */
  readonly metadata: string;
  /** the files that are missing or changed; undefined = there is no finished bundle */
  readonly damaged: readonly string[] | undefined;
}

const shown = 5;

/** Every byte of the bundle is as it was when it was made: sha256sum(1) says so, of all files that its lock names. */
export function intactBundle(folder: string): Resource<BundleState> {
  return precondition('bundle', folder, {
    probe: {
      script: sh`
cat ${`${folder}/${bundleMetadataName}`} 2>/dev/null | tr -d '\n'; echo
cd ${folder} 2>/dev/null && [ -f SHA256SUMS ] || { echo 'no bundle'; exit 0; }
sha256sum -c --quiet SHA256SUMS 2>/dev/null
exit 0`,
      parse(out) {
        const [metadata = '', ...rest] = out.toString('utf8').split('\n');
        const lines = rest.filter((line) => line !== '');
        const damaged = lines[0] === 'no bundle' ? undefined : lines.map((line) => line.replace(/: FAILED.*$/, ''));
        return { metadata, damaged };
      },
    },
    refuse({ metadata, damaged }) {
      const newer = checkFormatVersion('bundle', `the bundle in ${folder}`, metadata);
      if (newer !== undefined) return refused(newer.message, { fix: newer.fix });
      if (damaged === undefined) {
        return refused(`there is no finished bundle in ${folder}`, {
          fix: `make one with npx konverge bundle, and copy it there: scp -r bundle/. HOST:${folder}/`,
        });
      }
      if (damaged.length === 0) return undefined;
      const more = damaged.length > shown ? ` and ${damaged.length - shown} more` : '';
      return refused(`the bundle in ${folder} is damaged: ${damaged.slice(0, shown).join(', ')}${more}`, {
        fix: 'copy these files there again; npx konverge bundle DIR --verify tells whether the original is well',
      });
    },
  });
}
