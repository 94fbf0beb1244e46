import { randomBytes } from 'node:crypto';
import { lines, type Resource, type Script, sh } from '../index.ts';
import { batchable, type ProbeBatch, splitOutput } from '../internal.ts';
import { type ApiServer, defineKubectl } from './kubectl.ts';

/** What a question wants to know of all objects of some kinds. */
export interface Listing {
  readonly api: ApiServer;
  readonly namespace: string;
  /** `nodes`, `pods` */
  readonly kinds: readonly string[];
  /** kubectl's jsonpath over a List in which other kinds may be too */
  readonly rows: string;
}

/** A line for each object of this kind. */
export const jsonpathRows = (kind: string, fields: string): string =>
  `{range .items[?(@.kind=="${kind}")]}${fields}{"\\n"}{end}`;

/** Afterwards `$rows` holds them, or the script has ended with 1. */
export const readRows = (listing: Listing): Script => sh`${defineKubectl(listing.api)}
case \${rows_are-} in
  known) ;;
  denied) exit 1 ;;
  *) rows=$(${get(listing)}) || exit 1 ;;
esac`;

const get = ({ namespace, kinds, rows }: Listing): Script =>
  sh`k -n ${namespace} get ${kinds.join(',')} -o ${`jsonpath=${rows}`}`;

interface Asked {
  readonly listing: Listing;
  readonly question: Script;
}

const byPlace = new Map<string, (asked: Asked) => Script>();

/**
 * A question that begins with `readRows(listing)`. For all such of one trip one kubectl is started, which is most of what they cost in a
 * small cluster, and each kind is listed once, which is most of it in a large one.
 */
export function withSharedListing(listing: Listing, question: Script): Script {
  const { api, namespace } = listing;
  const place = `${api.address} ${api.port} ${namespace}`;
  const ask =
    byPlace.get(place) ??
    batchable<Asked>(
      (asked) => asked.question,
      (all) => together(listing, all),
    );
  byPlace.set(place, ask);
  return ask({ listing, question });
}

/** The same for the probe of a resource, as a gate. */
export const withSharedListingProbe = <State>(listing: Listing, resource: Resource<State>): Resource<State> => ({
  ...resource,
  probe: { ...resource.probe, script: withSharedListing(listing, resource.probe.script) },
});

function together({ api, namespace }: Listing, all: readonly Asked[]): ProbeBatch {
  const mark = randomBytes(16).toString('hex');
  const kinds = [...new Set(all.flatMap(({ listing }) => listing.kinds))];
  const rows = all.map(({ listing }, i) => `{"${mark} ${i}\\n"}${listing.rows}{"\\n"}`).join('');
  const each = all.map(
    ({ question }, i) => sh`rows=$(printf '%s\n' "$all_rows" | sed -n ${`/^${mark} ${i}$/,/^${mark}/{/^${mark}/!p;}`})
( ${question}
); printf %s ${mark}"$?;"`,
  );
  const first = sh`${defineKubectl(api)}
if all_rows=$(${get({ api, namespace, kinds, rows })} 2>/dev/null); then rows_are=known; else rows_are=denied; fi`;
  return { script: lines(first, ...each), answers: (out) => splitOutput(out, mark, all.length) };
}
