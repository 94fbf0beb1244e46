// Reads certbot's renewal file, and turns its settings back into the flags that made them.

export interface RenewalFile {
  /** The keys above the first section, such as the paths of the files. */
  readonly top: ReadonlyMap<string, string>;
  /** The section `renewalparams`. */
  readonly params: ReadonlyMap<string, string>;
  /** The webroot of each domain. */
  readonly webroots: ReadonlyMap<string, string>;
}

/** A blank line, a comment, a section, or a key with a value in one of the five spellings of Python's ConfigObj. */
const entry =
  /[ \t]*(?:\[+[ \t]*(?<section>[^\]\n]+?)[ \t]*\]+|(?<key>[^\s#=[][^=\n]*?)[ \t]*=[ \t]*(?:(?<triple>'''|""")(?<long>[\s\S]*?)\k<triple>|(?<quote>["'])(?<quoted>.*?)\k<quote>|(?<plain>[^#\r\n]*?)))?[ \t]*(?:#.*)?\r?(?:\n|$)/gy;

/** Returns undefined for a text that certbot cannot parse: one with an invalid line, or with a key twice. */
export function parseRenewalFile(text: string): RenewalFile | undefined {
  const top = new Map<string, string>();
  const sections = new Map<string, Map<string, string>>();
  let current = top;
  let end = 0;

  for (const match of text.matchAll(entry)) {
    const { section, key, long, quoted, plain = '' } = match.groups ?? {};
    end += match[0].length;
    if (section !== undefined) {
      if (sections.has(section)) return undefined;
      current = new Map();
      sections.set(section, current);
    } else if (key !== undefined) {
      if (current.has(key)) return undefined;
      current.set(key, long ?? quoted ?? plain);
    }
  }
  if (end < text.length) return undefined;
  return {
    top,
    params: sections.get('renewalparams') ?? new Map(),
    webroots: sections.get('webroot_map') ?? new Map(),
  };
}

/** The map leaves out a domain that needed no validation. The last path of the list applies to it. */
export const webrootOf = ({ params, webroots }: RenewalFile, domain: string): string | undefined =>
  (webroots.get(domain) ?? params.get('webroot_path')?.replace(/,$/, '').split(', ').at(-1))?.replace(/\/+$/, '');

/** certbot stores `--deploy-hook` under the first name, and its newer releases also read the second. */
export const deployHookOf = ({ params }: RenewalFile): string | undefined =>
  params.get('renew_hook') ?? params.get('deploy_hook');

/** What each request sets itself, and the options of the authenticators that it replaces. */
const setByRequest =
  /^(?:server|account|authenticator|autorenew|pref_challs|(?:renew|deploy)_hook|(?:webroot|standalone|manual|dns|certbot_dns)_.*)$/;

/** `certbot certonly` deletes each stored setting that it is not given again. */
export const keptFlags = ({ params }: RenewalFile): readonly string[] =>
  [...params]
    .filter(([key, value]) => !setByRequest.test(key) && !['None', 'False', ''].includes(value))
    .map(([key, value]) => {
      const flag = `--${key.replace(/^http01_/, 'http-01-').replaceAll('_', '-')}`;
      return value === 'True' ? flag : `${flag}=${value}`;
    });
