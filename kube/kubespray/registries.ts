import { isPlainMap } from '../../lib/core/objects.ts';
import { isEmpty, isTruthy, splitList, stringify } from './converters.ts';

type Entry = Readonly<Record<string, unknown>>;

const listMaps = (value: unknown): readonly Entry[] => (Array.isArray(value) ? value.filter(isPlainMap) : []);

/** konverge has one value for all mirrors of a registry. TLS verification is kept unless every mirror skips it. */
const isSetOnAll = (mirrors: readonly Entry[], key: string): boolean =>
  mirrors.length > 0 && mirrors.every((mirror) => isTruthy(mirror[key]));

/** Converts `[{ prefix, server, mirrors: [{ host, skip_verify, override_path }] }]` to a map by registry. */
export function toRegistries(value: unknown): unknown {
  if (!Array.isArray(value)) return value;
  return Object.fromEntries(
    listMaps(value).map(({ prefix, server, mirrors: list }) => {
      const mirrors = listMaps(list);
      const registry = {
        mirrors: mirrors.map((mirror) => mirror['host']),
        // https://docker.io serves no images.
        ...(server === undefined || server === 'https://docker.io' ? {} : { server }),
        ...(isSetOnAll(mirrors, 'override_path') ? { overridePath: true } : {}),
        ...(isSetOnAll(mirrors, 'skip_verify') ? { skipVerify: true } : {}),
      };
      return [stringify(prefix), registry];
    }),
  );
}

const mirrorOptions = ['skip_verify', 'override_path'];

/** Lists the fields of mirrors that `toRegistries` leaves out. */
export const listDroppedMirrorFields = (value: unknown): readonly string[] =>
  listMaps(value).flatMap(({ prefix, mirrors: list }) => {
    const mirrors = listMaps(list);
    const isDropped = ([key, field]: readonly [string, unknown]): boolean => {
      if (mirrorOptions.includes(key)) return isTruthy(field) && !isSetOnAll(mirrors, key);
      if (key === 'capabilities') return splitList(field).toSorted().join(',') !== 'pull,resolve';
      return key !== 'host' && !isEmpty(field);
    };
    const keys = mirrors.flatMap((mirror) => Object.entries(mirror).filter(isDropped)).map(([key]) => key);
    return [...new Set(keys)].map((key) => `${key} of ${stringify(prefix)}`);
  });

/** Converts the older form `{ NAME: URL or URLs }`. */
export const toMirrors =
  (options: { readonly skipVerify?: true } = {}) =>
  (value: unknown): unknown =>
    isPlainMap(value)
      ? Object.fromEntries(Object.entries(value).map(([name, urls]) => [name, { mirrors: [urls].flat(), ...options }]))
      : value;
