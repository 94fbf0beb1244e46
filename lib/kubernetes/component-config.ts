import { isDeepStrictEqual } from 'node:util';
import { parseDocument } from 'yaml';

type Fields = Readonly<Record<string, unknown>>;

/**
 * The configuration `text` of a kubelet or kube-proxy with these fields; all others stay. The text itself when it has them already,
 * however a value is written: kubeadm writes `1m` as `1m0s`. @see https://kubernetes.io/docs/reference/config-api/kubelet-config.v1beta1/
 */
export function mergeConfigFields(text: string, fields: Fields): string {
  const document = parseDocument(text);
  const missing = missingFrom(document.toJS(), fields, []);
  if (missing.length === 0) return text;
  for (const [path, value] of missing) document.setIn(path, value);
  return document.toString({ lineWidth: 0 });
}

type Missing = readonly [path: readonly string[], value: unknown];

function missingFrom(have: unknown, wished: Fields, above: readonly string[]): readonly Missing[] {
  return Object.entries(wished).flatMap(([name, value]): readonly Missing[] => {
    const path = [...above, name];
    const here = isRecord(have) && Object.hasOwn(have, name) ? have[name] : undefined;
    if (isRecord(value) && isRecord(here)) return missingFrom(here, value, path);
    return isDeepStrictEqual(here, value) || sameTime(here, value) ? [] : [[path, value]];
  });
}

const isRecord = (value: unknown): value is Fields =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

const milliseconds: Readonly<Record<string, number>> = { ms: 1, s: 1_000, m: 60_000, h: 3_600_000 };

/** As Go writes times: https://pkg.go.dev/time#ParseDuration */
function timeOf(text: unknown): number | undefined {
  if (typeof text !== 'string') return undefined;
  const parts = [...text.matchAll(/(\d{1,9}(?:\.\d{1,9})?)(ms|s|m|h)/g)];
  if (text === '' || parts.map(([part]) => part).join('') !== text) return undefined;
  return parts.reduce((sum, [, n, unit = '']) => sum + Number(n) * (milliseconds[unit] ?? 0), 0);
}

const sameTime = (one: unknown, other: unknown): boolean => timeOf(one) !== undefined && timeOf(one) === timeOf(other);
