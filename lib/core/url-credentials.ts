// The user name and password inside a URL (RFC 3986 §3.2.1). A user name alone also counts, because it is often a token.

/**
 * Like browsers and Go, this takes the last `@` before the path as the end of the credentials. Other schemes than
 * http(s) need a password, because of `ssh://git@host`. `docker://name:tag@sha256:…` has none.
 */
const inText = /(\bhttps?:\/\/|(?<=\w):\/\/(?=[^\s/"<>:@]*:[^\s/"<>@]))[^\s/"<>]+@(?!sha\d+:)/gi;
/** `user:password@host`, which curl, pip and Go accept as a proxy. */
const withoutScheme = /^(?!(?:mailto|sips?|xmpp|acct):)[^\s/:@]+:[^\s/]+@(?!sha\d+:)[\w.:[\]-]+\/?$/i;
const inUrl = /^(https?:\/\/)([^/]+)@/i;

export interface UrlCredentials {
  readonly user: string;
  readonly password: string;
}

/** Whether `text` contains a URL with credentials, or is one without a scheme. */
export const hasUrlCredentials = (text: string): boolean =>
  text.includes('@') && (text.search(inText) !== -1 || withoutScheme.test(text));

/** Replaces the credentials of every URL in `text`. */
export const maskUrlCredentials = (text: string, mask: string): string =>
  text.includes('@') ? text.replaceAll(inText, `$1${mask}@`) : text;

export const withoutCredentials = (url: string): string => url.replace(inUrl, '$1');

/** Returns the decoded credentials of a URL, or undefined if it has none. */
export function parseUrlCredentials(url: string): UrlCredentials | undefined {
  const userinfo = inUrl.exec(url)?.[2];
  if (userinfo === undefined) return undefined;
  const [user = '', ...password] = userinfo.split(':');
  return { user: decode(user), password: decode(password.join(':')) };
}

/** A long user name without a password is a token, unlike a short one such as `deploy`. */
export const isToken = ({ user, password }: UrlCredentials): boolean => password === '' && user.length >= 16;

/** Like `hasUrlCredentials`, but false for a URL that has only an ordinary user name. */
export function hasUrlSecret(text: string): boolean {
  const credentials = parseUrlCredentials(text);
  const hasOnlyName = credentials?.password === '' && !isToken(credentials);
  return hasUrlCredentials(hasOnlyName ? withoutCredentials(text) : text);
}

/** Unlike decodeURIComponent, this leaves a `%` that starts no escape as it is. */
const decode = (text: string): string =>
  text.replaceAll(/(?:%[\da-f]{2})+/gi, (escapes) => Buffer.from(escapes.replaceAll('%', ''), 'hex').toString());

/**
 * Percent-encodes the characters in the credentials on which programs disagree: apt, curl and Go split at different
 * `@`, Go rejects a stray `%`, and dnf expands `$`. Existing escapes are kept.
 */
export const encodeUrlCredentials = (url: string): string =>
  url.replace(
    inUrl,
    (_, scheme: string, userinfo: string) =>
      `${scheme}${userinfo.replaceAll(/%(?![\da-f]{2})|[^\w%.~!*()+,;=&:-]/giu, percentEncode)}@`,
  );

const percentEncode = (char: string): string =>
  Buffer.from(char).toString('hex').toUpperCase().replaceAll(/../g, '%$&');
