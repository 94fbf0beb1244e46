import { precondition, type Resource, refused, sh } from '../../lib/index.ts';

/** What is wrong, a line each; undefined = there is no bundle */
type BundleState = readonly string[] | undefined;

const shown = 5;

/** Every byte of the bundle is as it was when it was made: sha256sum(1) says so, of all files that its lock names. */
export function whole(folder: string): Resource<BundleState> {
  return precondition('bundle', folder, {
    probe: {
      script: sh`
cd ${folder} 2>/dev/null && [ -f SHA256SUMS ] || { echo 'no bundle'; exit 0; }
sha256sum -c --quiet SHA256SUMS 2>/dev/null
exit 0`,
      parse(out) {
        const lines = out
          .toString('utf8')
          .split('\n')
          .filter((line) => line !== '');
        return lines[0] === 'no bundle' ? undefined : lines.map((line) => line.replace(/: FAILED.*$/, ''));
      },
    },
    refuse(state) {
      if (state === undefined) {
        return refused(`there is no finished bundle in ${folder}`, {
          mend: `make one with npx konverge bundle, and copy it there: scp -r bundle/. HOST:${folder}/`,
        });
      }
      if (state.length === 0) return undefined;
      const more = state.length > shown ? ` and ${state.length - shown} more` : '';
      return refused(`the bundle in ${folder} is damaged: ${state.slice(0, shown).join(', ')}${more}`, {
        mend: 'copy these files there again; npx konverge bundle DIR --verify tells whether the original is well',
      });
    },
  });
}
