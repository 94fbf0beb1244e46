import { trimTrailingSlashes } from '../../lib/core/paths.ts';
import { runLocal } from '../../lib/local/local-shell.ts';
import { sh } from '../../lib/script/sh.ts';

/** The URLs of Debian's archives. */
export interface DebianArchives {
  readonly debian?: string;
  readonly debianSecurity?: string;
}

/**
 * Detects the Debian mirrors that this machine uses, since those are known to be reachable. Uses apt-get(8)
 * indextargets, which prints nothing until apt has downloaded its indexes.
 */
export async function detectDebianArchives(): Promise<DebianArchives> {
  const format = '$(LABEL) $(REPO_URI)';
  const { stdout } = await runLocal(
    sh`apt-get indextargets --format ${format} ${['Created-By: Packages', 'Origin: Debian']}`,
  );
  return parseIndexTargets(stdout);
}

/** Parses lines of the form `Debian http://…`, and returns the first HTTP(S) URL for each archive. */
export function parseIndexTargets(text: string): DebianArchives {
  const findUrl = (label: string): string | undefined =>
    text
      .split('\n')
      .map((line) => line.split(' '))
      .find(([lineLabel, url = '']) => lineLabel === label && /^https?:/.test(url))?.[1];
  const [debian, security] = [findUrl('Debian'), findUrl('Debian-Security')];
  return {
    ...(debian === undefined ? {} : { debian: trimTrailingSlashes(debian) }),
    ...(security === undefined ? {} : { debianSecurity: trimTrailingSlashes(security) }),
  };
}
