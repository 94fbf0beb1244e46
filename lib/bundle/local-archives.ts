import { trimTrailingSlashes } from '../core/paths.ts';
import { sh } from '../script/sh.ts';
import { shell } from './local-shell.ts';

/** Who has Debian's own packages. */
export interface DebianArchives {
  readonly debian?: string;
  readonly debianSecurity?: string;
}

/**
 * Where this machine itself has Debian's packages from: whoever makes a bundle has a mirror that works. apt tells, apt-get(8)
 * indextargets, of the lists that it has read; nothing where it has read none.
 */
export async function detectDebianArchives(): Promise<DebianArchives> {
  const format = '$(LABEL) $(REPO_URI)';
  const { stdout } = await shell(
    sh`apt-get indextargets --format ${format} ${['Created-By: Packages', 'Origin: Debian']}`,
  );
  return parseIndexTargets(stdout);
}

/** A line `Debian http://…` an archive; the first of each that is on the net. */
export function parseIndexTargets(text: string): DebianArchives {
  const first = (label: string): string | undefined =>
    text
      .split('\n')
      .map((line) => line.split(' '))
      .find(([of, url = '']) => of === label && /^https?:/.test(url))?.[1];
  const [debian, security] = [first('Debian'), first('Debian-Security')];
  return {
    ...(debian === undefined ? {} : { debian: trimTrailingSlashes(debian) }),
    ...(security === undefined ? {} : { debianSecurity: trimTrailingSlashes(security) }),
  };
}
