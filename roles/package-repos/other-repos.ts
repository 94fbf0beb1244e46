// Finds the third-party repositories in the files that a mirror replaces. Pure.

import { withoutCredentials } from '../../lib/internal.ts';

/** A line or stanza of sources.list(5). */
export interface AptSource {
  readonly text: string;
  readonly uris: readonly string[];
  readonly suites: readonly string[];
  readonly components: readonly string[];
}

export const debianComponents: readonly string[] = ['main', 'contrib', 'non-free', 'non-free-firmware'];

const toWords = (text: string): readonly string[] => text.split(/\s+/).filter(Boolean);
const normalize = (uri: string): string => withoutCredentials(uri).replaceAll(/^https?:\/\/|\/$/g, '');

export const parseSourceLines = (content: string): readonly AptSource[] =>
  content.split('\n').flatMap((text) => {
    // Brackets enclose the options, and the label of a CD-ROM.
    const [type, uri = '', suite = '', ...components] = toWords(text.replaceAll(/#.*|(?<=\s|cdrom:)\[[^\]]*\]/g, ''));
    return type === 'deb' || type === 'deb-src' ? { text, uris: [normalize(uri)], suites: [suite], components } : [];
  });

export const parseSourceStanzas = (content: string): readonly AptSource[] =>
  content.split(/\n(?:\r?\n)+/).flatMap((stanza) => {
    const field = (name: string): readonly string[] =>
      toWords(new RegExp(`^${name}:(.*(?:\\r?\\n[ \\t].*)*)`, 'im').exec(stanza)?.[1] ?? '');
    const uris = field('URIs').map(normalize);
    return uris.length === 0
      ? []
      : { text: stanza.trim(), uris, suites: field('Suites'), components: field('Components') };
  });

interface DebianUris {
  readonly uris: readonly string[];
  /** One of them, if it counts only because no other source supplies the release. */
  readonly assumed: string | undefined;
}

/** Finds the URIs of Debian's archive and its mirrors among all sources of a host. A vendor may use the same suite and component. */
export function findDebianUris(
  sources: readonly AptSource[],
  mirrors: readonly string[],
  codename: string,
): DebianUris {
  const candidates = sources.filter(({ components }) => components.some((name) => debianComponents.includes(name)));
  const known = [...mirrors.map(normalize), ...candidates.filter(isDebian).flatMap(({ uris }) => uris)];
  const base = candidates.flatMap(({ suites, uris }) => (suites.includes(codename) ? uris : []));
  const hasRelease = candidates.some(
    ({ suites, uris }) =>
      suites.some((suite) => [codename, 'stable', 'oldstable'].includes(suite)) &&
      uris.some((uri) => known.includes(uri)),
  );
  const assumed = hasRelease ? undefined : base[0];
  return { uris: assumed === undefined ? known : [...known, assumed], assumed };
}

const isDebian = ({ text, uris, suites }: AptSource): boolean =>
  uris.some((uri) => /^(?:[\w.-]+\.debian\.org(?:\/|$)|cdrom:)/.test(uri)) ||
  suites.some((suite) => /[-/](?:updates|security)$/.test(suite)) ||
  text.includes('/debian-archive-');

/** Whether a dnf.conf(5) section is enabled, which is the default. */
export const isEnabledSection = (section: string): boolean => !/^enabled\s*=\s*(?:0|false|no|off)\s*$/im.test(section);

const ownSection = /^\[(?:baseos|appstream|crb|extras|plus)(?:-debug|-debuginfo|-source)?\]/i;

/** Returns the sections of a dnf.conf(5) file that the package rocky-repos does not define. */
export const listOtherSections = (content: string): readonly string[] =>
  content
    .split(/^(?=\[)/m)
    .filter((section) => section.startsWith('[') && !ownSection.test(section))
    .map((section) => section.trim());

/** Whether the distribution's repositories have a setting that decides which packages dnf installs, and that a mirror's files lack. */
export const selectsPackages = (content: string): boolean =>
  content
    .split(/^(?=\[)/m)
    .filter((section) => ownSection.test(section) && isEnabledSection(section))
    .some((section) => /^(?:\[plus\]|(?:exclude|excludepkgs|includepkgs|priority)\s*=)/m.test(section));
