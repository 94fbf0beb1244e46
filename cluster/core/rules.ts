import { isIP } from 'node:net';
import { parseDuration } from '../../kube/api/component-config.ts';
import { quantityPattern } from '../../kube/quantity.ts';
import { fields, type Problem } from '../../lib/index.ts';
import { didYouMean, isAtLeast } from '../../lib/internal.ts';
import { error } from './problems.ts';
import { isMap, toList, toNumber, toText } from './values.ts';

// Rules for single values. They accept both a flag's text and the typed value of a configuration field.

export type Rule = (value: unknown) => Problem | undefined;

export type Rules = Readonly<Record<string, Rule>>;

/** Gives each of the space-separated names the same value. */
export const each = <T>(names: string, value: T): Readonly<Record<string, T>> =>
  Object.fromEntries(names.split(/\s+/).map((name) => [name, value]));

export const firstProblem = <T>(items: readonly T[], check: (item: T) => Problem | undefined): Problem | undefined =>
  items.map(check).find((problem) => problem !== undefined);

/** Reports a broken rule as a note, for a value with which the program still starts. */
export const asNote =
  (rule: Rule): Rule =>
  (value) => {
    const problem = rule(value);
    return problem && { ...problem, severity: 'note' };
  };

export const listOf =
  (rule: Rule): Rule =>
  (value) =>
    firstProblem(toList(value), rule);

export const mapOf =
  (keyRule: Rule, valueRule: Rule): Rule =>
  (map) =>
    firstProblem(Object.entries(isMap(map) ? map : {}), ([key, value]) => keyRule(key) ?? valueRule(value ?? ''));

/** A value for which `test` is true. `what` completes "is not …". */
export const satisfying =
  (test: (text: string) => boolean, what: string, fix: string): Rule =>
  (value) =>
    test(toText(value)) ? undefined : error(`'${toText(value)}' is not ${what}`, fix);

export const matching = (form: RegExp, what: string, fix: string): Rule =>
  satisfying((text) => form.test(text), what, fix);

const maxListed = 9;

/** One of the space-separated words, or empty for the default. */
export function oneOf(words: string, what = 'a valid value'): Rule {
  return (value) => {
    const [text, valid] = [toText(value), words.split(/\s+/)];
    if (text === '' || valid.includes(text)) return undefined;
    const fix = valid.length > maxListed ? didYouMean(text, valid) : undefined;
    return error(`'${text}' is not ${what}`, fix ?? `use one of ${valid.join(', ')}`);
  };
}

export function between(min: number, max = Infinity): Rule {
  const range = max === Infinity ? `${min} or more` : `${min} to ${max}`;
  return (value) =>
    toNumber(value) < min || toNumber(value) > max
      ? error(`${toText(value)} is out of range`, `use ${range}`)
      : undefined;
}

/** A duration within these limits, or zero for the default. */
export function durationBetween(min: string, max?: string): Rule {
  return (value) => {
    const ms = parseDuration(value) ?? 0;
    if (ms === 0 || (ms >= Number(parseDuration(min)) && ms <= (parseDuration(max) ?? Infinity))) return undefined;
    return error(`${toText(value)} is out of range`, max === undefined ? `use ${min} or more` : `use ${min} to ${max}`);
  };
}

export const duration = satisfying(
  (text) => parseDuration(text) !== undefined,
  'a duration',
  'write a number with the unit ms, s, m or h, such as 90s or 24h',
);

export const ipAddress = satisfying((text) => isIP(text) !== 0, 'an IP address', 'write an address such as 0.0.0.0');

export const cidr = satisfying(
  (text) => {
    const [, address = '', prefix] = /^(.*)\/(\d+)$/.exec(text) ?? [];
    return isIP(address) !== 0 && Number(prefix) <= (isIP(address) === 4 ? 32 : 128);
  },
  'a network',
  'write a network such as 192.168.10.0/24',
);

export const quantity = matching(
  quantityPattern,
  'a quantity',
  'write a number with a suffix such as m, Mi or Gi: 500m, 512Mi',
);

export const tlsVersion = oneOf('VersionTLS10 VersionTLS11 VersionTLS12 VersionTLS13', 'a TLS version');

/** The suites of Go's crypto/tls, with the two older names of the ChaCha20 suites. */
const cipherSuites = `TLS_AES_128_GCM_SHA256 TLS_AES_256_GCM_SHA384 TLS_CHACHA20_POLY1305_SHA256
  TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256 TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256
  TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384 TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305
  TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256 TLS_ECDHE_ECDSA_WITH_RC4_128_SHA TLS_ECDHE_RSA_WITH_3DES_EDE_CBC_SHA
  TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256 TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256
  TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384 TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305
  TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256 TLS_ECDHE_RSA_WITH_RC4_128_SHA TLS_RSA_WITH_3DES_EDE_CBC_SHA
  TLS_RSA_WITH_AES_128_CBC_SHA TLS_RSA_WITH_AES_128_CBC_SHA256 TLS_RSA_WITH_AES_128_GCM_SHA256
  TLS_RSA_WITH_AES_256_CBC_SHA TLS_RSA_WITH_AES_256_GCM_SHA384 TLS_RSA_WITH_RC4_128_SHA`;

export const tlsCiphers = listOf(oneOf(cipherSuites, 'the IANA name of a cipher suite that Go supports'));

export const logFormat = oneOf('text json', 'a log format');

/** The last built-in providers were removed in 1.31. */
export const cloudProvider = (version: string): Rule =>
  oneOf(isAtLeast(version, '1.31') ? 'external' : 'external azure gce vsphere', 'a cloud provider of this version');

// Rules of the programs that receive a var, beyond what its schema checks.

export const portRange = satisfying(
  (text) => {
    const [, low, high = low] = /^(\d+)(?:-(\d+))?/.exec(text) ?? [];
    return Number(low) >= 1 && Number(low) <= Number(high) && Number(high) <= 65_535;
  },
  'a valid port or range',
  'use ports from 1 to 65535, the lower one first',
);
const tagForm = /^\w[\w.-]{0,127}(?:@sha256:[0-9a-f]{64})?$/;
export const imageTag = matching(tagForm, 'an image tag', 'write only the part after the colon, such as v1.12.1');

export const resolvableName = satisfying(
  (text) => text.split('.').every((label) => label.length <= 63),
  'a name that resolvers accept',
  'use at most 63 characters between two dots',
);

// The calendar events of systemd.time(7): [WEEKDAYS] [[YEAR-]MONTH-DAY] [HOUR:MINUTE[:SECOND]] [ZONE].

const shorthand = /^(?:minutely|hourly|daily|weekly|monthly|quarterly|yearly|ann?ually|semi-?annually|bi-?annually)$/i;
const day = '(?:mon(?:day)?|tue(?:sday)?|wed(?:nesday)?|thu(?:rsday)?|fri(?:day)?|sat(?:urday)?|sun(?:day)?)';
const weekdays = new RegExp(`^${day}(?:(?:,|-|\\.\\.)${day})*,?$`, 'i');

type Limits = readonly [min: number, max: number];

const dateLimits: readonly Limits[] = [
  [0, 2199],
  [1, 12],
  [1, 31],
];
const timeLimits: readonly Limits[] = [
  [0, 23],
  [0, 59],
  [0, 59],
];

/** `*`, or a list of values and ranges, each with an optional repetition: `1,10..20/5`. */
const isComponent = (text: string, [min, max]: Limits): boolean =>
  text === '*' ||
  text.split(',').every((item) => {
    const [, first, last = first] = /^(\d+)(?:\.\d+)?(?:\.\.(\d+)(?:\.\d+)?)?(?:\/\d+(?:\.\d+)?)?$/.exec(item) ?? [];
    return min <= Number(first) && Number(first) <= Number(last) && Number(last) <= max;
  });

const areComponents = (parts: readonly string[], limits: readonly Limits[]): boolean =>
  parts.length >= 2 && parts.length <= 3 && limits.every((limit, i) => isComponent(parts[i] ?? '*', limit));

const isDate = (text: string): boolean => areComponents(text.split('-'), dateLimits.slice(-text.split('-').length));
const isTime = (text: string): boolean => areComponents(text.split(':'), timeLimits);

/** A host also accepts the abbreviations of its own zone, such as CEST. */
const isZone = (text: string): boolean => /^(?:utc|[A-Z]{2,4}T)$/.test(text) || fields.timezone.safeParse(text).success;

/** Whether systemd can parse the text as the OnCalendar of a timer. */
export function isCalendarEvent(text: string): boolean {
  const all = text.trim().split(/ +/);
  const words = all.length > 1 && isZone(String(all.at(-1))) ? all.slice(0, -1) : all;
  if (shorthand.test(words.join(' '))) return true;
  const parts = [(word: string) => weekdays.test(word), isDate, isTime];
  return parts.reduce((rest, isPart) => (isPart(rest[0] ?? '') ? rest.slice(1) : rest), words).length === 0;
}

export const calendarEvent = satisfying(
  (text) => text === 'never' || isCalendarEvent(text),
  'a systemd calendar event',
  "write '01:30', 'Mon..Fri 04:00' or daily, not a crontab line; `systemd-analyze calendar` tests it",
);
