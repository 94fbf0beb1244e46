import { type KonvergeError, refused } from '../../core/errors.ts';
import { lines, type Script, sh } from '../../script/sh.ts';
import type { Change } from '../contract.ts';
import { defineFetchUrl } from '../fetch-url.ts';
import { failingSource, failingSourceFix } from '../transfers/failures.ts';
import { defineQuietRetry } from '../transfers/retry.ts';
import {
  describeExpiry,
  enforcesExpiry,
  expiredKeyFix,
  isExtension,
  isRenewalDue,
  latestExpiry,
  listFingerprints,
  renewalPeriod,
  unknownFingerprints,
} from './key-expiry.ts';
import { type PublicKey, readKeys, toArmored } from './openpgp.ts';
import { keyChange, type RepoLayout } from './repo-definition.ts';

/** What a host reports about the expiry of a repository's key. */
export interface ExpiryState {
  /** The host's clock, which apt and rpm use, in seconds since the epoch. */
  readonly now: number;
  /** The response from the key's URL, or the error from curl or wget. Empty if nothing was downloaded. */
  readonly offered: Buffer;
  /** The response from the key's `fallbackUrl`. */
  readonly fallback?: Buffer;
  /** The responses from the key's `extraFallbackUrls`. */
  readonly extraFallbacks?: readonly Buffer[];
  /** False for rpm before 4.18, which accepts expired keys (https://github.com/rpm-software-management/rpm/issues/1598) */
  readonly enforced: boolean;
  /** The keys in the rpm database, by package name. */
  readonly imported: ReadonlyMap<string, readonly PublicKey[]>;
}

/**
 * An awk program that exits 0 if a key or subkey in the armored file expires before `limit`. It only avoids needless
 * downloads; decisions are based on the dates that openpgp.ts reads.
 */
const expiresBefore = `
function number(at, size,  n) { for (n = 0; size-- > 0; at++) n = n * 256 + b[at]; return n }
function sized(at) {
  if (b[at] < 192) { start = at + 1; return b[at] }
  if (b[at] == 255) { start = at + 5; return number(at + 1, 4) }
  start = at + 2; return (b[at] - 192) * 256 + b[at + 1] + 192
}
function signature(at,  size, last, len, made, life) {
  size = b[at] == 6 ? 4 : 2; last = at + 4 + size + number(at + 4, size)
  for (at += 4 + size; at < last && at < count; at = start + len) {
    len = sized(at)
    if (b[start] % 128 == 2) made = number(start + 1, 4)
    if (b[start] % 128 == 9) life = number(start + 1, 4)
  }
  if (life && made >= newest) { newest = made; ends[key] = created + life }
}
/^-----BEGIN/ { inside = 1; bits = held = 0; next }
/^-----END/ { inside = 0 }
inside && !/^=|:/ {
  for (i = 1; i <= length($0); i++) {
    digit = index("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/", substr($0, i, 1))
    if (!digit) continue
    held = held * 64 + digit - 1; bits += 6
    if (bits >= 8) { bits -= 8; unit = bits == 4 ? 16 : bits == 2 ? 4 : 1; b[count++] = int(held / unit); held %= unit }
  }
}
END {
  for (p = 0; p < count && b[p] >= 128; p = body + total) {
    if (b[p] >= 192) { tag = b[p] % 64; total = sized(p + 1); body = start }
    else { tag = int(b[p] / 4) % 16; width = b[p] % 4 == 2 ? 4 : b[p] % 4 + 1; total = number(p + 1, width); body = p + 1 + width }
    if (tag == 6 || tag == 14) { key++; newest = 0; created = number(body + 1, 4) }
    if (tag == 2 && b[body] >= 4) signature(body)
  }
  for (key in ends) if (ends[key] < limit + 0) exit 0
  exit 1
}`;

export const expiryMarker = '\n# key expiry\n';

/** A key that is given as text or pinned by its sha256 changes only with the vars. */
const renewalUrl = ({ key }: RepoLayout): string | undefined =>
  'url' in key && key.sha256 === undefined ? key.url : undefined;

const fallbackUrl = ({ key }: RepoLayout): string | undefined =>
  'url' in key && key.sha256 === undefined ? key.fallbackUrl : undefined;

const extraFallbackUrls = ({ key }: RepoLayout): readonly string[] =>
  'url' in key && key.sha256 === undefined ? (key.extraFallbackUrls ?? []) : [];

export const hasFallback = (layout: RepoLayout): boolean =>
  fallbackUrl(layout) !== undefined || extraFallbackUrls(layout).length > 0;

/** Exits 0 if the key file expires soon. Requires $now. */
export const expiresSoon = (keyPath: string): Script =>
  sh`awk -v limit="$((now + ${renewalPeriod}))" ${expiresBefore} ${keyPath} 2>/dev/null`;

const downloadKey = (
  url: string,
): Script => sh`if command -v curl >/dev/null; then retry buffer_output curl_url ${url} -fsSL --connect-timeout 5 --max-time 20
  else retry buffer_output wget_attempt ${url} -T 10 -O - || echo "wget failed (exit $?)"; fi 2>&1 | head -c 1000000 | base64 | tr -d '\n'`;

/** Prints the responses from the key's URL and its fallbacks, in base64 and separated by spaces. */
function downloadKeys(layout: RepoLayout): Script {
  const [url, fallback] = [renewalUrl(layout), fallbackUrl(layout)];
  if (url === undefined) return sh`:`;
  const first =
    fallback === undefined ? downloadKey(url) : sh`${downloadKey(url)}; printf ' '; ${downloadKey(fallback)}`;
  const extra = extraFallbackUrls(layout);
  if (extra.length === 0) return first;
  // The base64 of a binary key needs only a header to be read as an armored one.
  return sh`responses=$(${first}); now=$(date +%s)
printf %s "$responses"
expires_soon() { ${expiresSoon('-')}; }
for response in $responses; do
  printf %s "$response" | base64 -d | expires_soon || printf '%s\n' -----BEGIN "$response" | expires_soon || continue
  ${lines(...extra.map((each) => sh`printf ' '; ${downloadKey(each)}`))}
  break
done`;
}

export const offeredKeysScript = (layout: RepoLayout): Script =>
  lines(defineFetchUrl, defineQuietRetry(), downloadKeys(layout));

/** Downloads the key only if the installed one expires soon, so that `--check` can report an available renewal. */
export function expiryScript(layout: RepoLayout): Script {
  const url = renewalUrl(layout);
  const download = sh`${defineFetchUrl}
${defineQuietRetry()}
if ${expiresSoon(layout.keyPath)}; then
  ${downloadKeys(layout)}
fi`;
  const rpm = sh`rpm --version; rpm -q gpg-pubkey --qf '# %{NAME}-%{VERSION}-%{RELEASE}\n%{DESCRIPTION}\n'`;
  return lines(
    sh`now=$(date +%s); printf '%s%s\n' ${expiryMarker} "$now"`,
    url === undefined ? sh`:` : download,
    sh`echo`,
    layout.manager === 'dnf' ? rpm : sh`:`,
  );
}

/** Parses the output after `expiryMarker`. */
export function parseExpiry(text: string): ExpiryState {
  const [head = '', ...packages] = text.split(/^# (?=gpg-pubkey-)/m);
  const [now = '', offers = '', rpmVersion = ''] = head.split('\n');
  const [offered = '', fallback = '', ...extra] = offers.split(' ');
  return {
    now: Number(now),
    offered: Buffer.from(offered, 'base64'),
    fallback: Buffer.from(fallback, 'base64'),
    extraFallbacks: extra.map((response) => Buffer.from(response, 'base64')),
    enforced: enforcesExpiry(rpmVersion),
    imported: new Map(packages.map((entry) => [entry.slice(0, entry.indexOf('\n')), readKeys(Buffer.from(entry))])),
  };
}

/** Returns the error of a key's URL that kept failing. That URL may have a newer key than the others. */
export const findFailedOffer = ({ offered, fallback, extraFallbacks = [] }: ExpiryState): string | undefined =>
  [offered, fallback, ...extraFallbacks]
    .map((offer) => offer?.toString().trim() ?? '')
    .find((text) => failingSource.test(text));

/** The actions needed to renew a repository's key. */
export interface Renewal {
  /** Changes to the key file. */
  readonly changes: readonly Change[];
  /** The armored key whose fingerprint was checked. It is installed instead of being downloaded again. */
  readonly checkedKey?: string;
  /** Keys in the rpm database that expire soon and are older than the key file, by package name. */
  readonly staleImports: ReadonlyMap<string, Change>;
  readonly refusal?: KonvergeError;
}

const noRenewal: Renewal = { changes: [], staleImports: new Map() };

/** A fallback counts only if it extends the installed key, and further than the URLs before it do. */
function selectOffer(installed: readonly PublicKey[], state: ExpiryState): Buffer {
  const { now, fallback = Buffer.alloc(0), extraFallbacks = [] } = state;
  let selected = state.offered;
  for (const candidate of [fallback, ...extraFallbacks]) {
    const [best, keys] = [readKeys(selected), readKeys(candidate)];
    if (isExtension(installed, keys, now) && (best.length === 0 || isExtension(best, keys, now))) selected = candidate;
  }
  return selected;
}

export function planRenewal(name: string, layout: RepoLayout, file: Buffer | undefined, state?: ExpiryState): Renewal {
  if (file === undefined || state === undefined) return noRenewal;

  const { now } = state;
  const installed = readKeys(file);
  const offer = selectOffer(installed, state);
  const offered = isRenewalDue(installed, now) ? readKeys(offer) : [];
  const unknown = unknownFingerprints(installed, offered);
  if (unknown.length > 0) {
    const message = `repository ${name}: its key ${describeExpiry(installed, now)}, and the key at ${renewalUrl(layout)} has a different fingerprint; the installed key was kept`;
    const refusal = refused(message, {
      said: `installed: ${listFingerprints(installed).join(', ')}\noffered:   ${unknown.join(', ')}`,
      fix: `check the offered fingerprint with the publisher. If it is theirs, delete ${layout.keyPath} on the host and run again; otherwise correct the key's URL`,
    });
    return { ...noRenewal, refusal };
  }

  const extended = isExtension(installed, offered, now);
  const current = extended ? offered : installed;
  const replaced = keyChange(layout.key, file).length > 0;
  if (latestExpiry(current) <= now && state.enforced && !replaced) {
    return { ...noRenewal, refusal: expiredKeyError(name, layout, installed, state) };
  }

  const change = (path: string, from: readonly PublicKey[]): Change => ({
    path,
    from: describeExpiry(from, now),
    to: describeExpiry(current, now),
  });
  const stale = [...state.imported].filter(([, keys]) => {
    const matching = current.filter(({ fingerprint }) => listFingerprints(keys).includes(fingerprint));
    return isRenewalDue(keys, now) && isExtension(keys, matching, now);
  });

  return {
    changes: extended ? [change('key', installed)] : [],
    ...(offered.length > 0 ? { checkedKey: toArmored(extended ? offer : file) } : {}),
    staleImports: new Map(stale.map(([id, keys]) => [id, change(`rpm ${id}`, keys)])),
  };
}

function expiredKeyError(
  name: string,
  layout: RepoLayout,
  installed: readonly PublicKey[],
  state: ExpiryState,
): KonvergeError {
  const expired = `repository ${name}: its key ${listFingerprints(installed).join(', ')} ${describeExpiry(installed, state.now)}`;
  const url = renewalUrl(layout);
  if (url === undefined) {
    return refused(expired, { fix: "get the extended key from the publisher, and update the key's text or sha256" });
  }
  const said = findFailedOffer(state);
  if (said !== undefined)
    return refused(`${expired}, and the download of a newer copy failed`, { said, fix: failingSourceFix });
  if (readKeys(state.offered).length > 0) {
    return refused(`${expired}, and the copy at ${url} has expired too`, { fix: expiredKeyFix });
  }
  return refused(`${expired}, and ${url} did not return a key`, {
    said: state.offered.toString('utf8', 0, 300).trim(),
    fix: `test ${url} on the host with curl -v, or ${expiredKeyFix}`,
  });
}
