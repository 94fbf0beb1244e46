import { randomBytes } from 'node:crypto';
import { concurrentProbe, lines, type Probe, type Resource, type Script, sh } from '../../lib/index.ts';
import { batchable, named, type ProbeBatch, splitOutput } from '../../lib/internal.ts';
import { type ApiServer, defineKubectl } from './kubectl.ts';

/** The fields that a probe needs from all objects of some kinds. */
export interface Listing {
  readonly api: ApiServer;
  readonly namespace: string;
  /** Also lists the objects of other namespaces. */
  readonly allNamespaces?: boolean;
  /** For example `nodes` or `pods`. */
  readonly kinds: readonly string[];
  /** JSONPath template over a List that may also contain other kinds. Select objects with `jsonpathRows`. */
  readonly rows: string;
}

/** Returns a template that prints one line per object of this kind. */
export const jsonpathRows = (kind: string, fields: string): string =>
  `{range .items[?(@.kind=="${kind}")]}${fields}{"\\n"}{end}`;

/** Returns a template that prints `KIND|FIELD|…` for each object of this kind, which `parseRows` reads. */
export const kindRows = (kind: string, fields: readonly string[]): string =>
  jsonpathRows(kind, [kind, ...fields].join('|'));

/** Returns the fields of each line that starts with this kind. */
export type Rows = (kind: string) => readonly (readonly string[])[];

export function parseRows(out: Buffer): Rows {
  const table = out
    .toString('utf8')
    .split('\n')
    .map((line) => line.split('|'));
  return (kind) => table.filter(([first]) => first === kind).map((cells) => cells.slice(1));
}

/** The JSONPath of a condition's status. */
export const conditionField = (type: string): string => `{.status.conditions[?(@.type=="${type}")].status}`;

/** Sets `$rows` to the listing, or exits with 1. */
export const readRows = (listing: Listing): Script => sh`${defineKubectl(listing.api)}
case \${listing_status-} in
  ok) ;;
  failed) exit 1 ;;
  *) rows=$(${listCommand(listing)}) || exit 1 ;;
esac`;

const listCommand = ({ namespace, allNamespaces, kinds, rows }: Listing): Script =>
  sh`k -n ${namespace} get ${kinds.join(',')} ${allNamespaces === true ? ['--all-namespaces'] : []} -o ${`jsonpath=${rows}`}`;

interface ListingQuery {
  readonly listing: Listing;
  readonly script: Script;
}

const batchers = new Map<string, (query: ListingQuery) => Script>();

/**
 * Wraps a probe script that starts with `readRows(listing)`. All such scripts in one round trip share one kubectl
 * process, the main cost in a small cluster, and list each kind once, the main cost in a large one.
 */
export function withSharedListing(listing: Listing, script: Script): Script {
  const { api, namespace } = listing;
  const key = `${api.address} ${api.port} ${namespace}`;
  const batcher =
    batchers.get(key) ??
    batchable<ListingQuery>(
      (query) => query.script,
      (queries) => buildBatch(listing, queries),
    );
  batchers.set(key, batcher);
  return batcher({ listing, script });
}

/** Returns a named probe for the `kindRows` of a shared listing. `more` can print rows of other kinds. */
export const listingProbe = <State>(
  name: string,
  listing: Listing,
  parse: (rows: Rows) => State,
  more: Script = sh``,
): Probe<State> => ({
  script: withSharedListing(listing, named(name, lines(readRows(listing), sh`printf '%s\n' "$rows"`, more))),
  parse: (out) => parse(parseRows(out)),
});

/** Applies `withSharedListing` to the probe of a resource. */
export const withSharedListingProbe = <State>(listing: Listing, resource: Resource<State>): Resource<State> => ({
  ...resource,
  probe: { ...resource.probe, script: withSharedListing(listing, resource.probe.script) },
});

/** Starts each row with `<ns NAMESPACE>`, so that the rows of other namespaces can be dropped. */
const prefixNamespace = (rows: string): string =>
  rows.replaceAll(/\{range \.items\[[^\]]*\]\}/g, '$&{"<ns "}{.metadata.namespace}{">"}');

function buildBatch({ api, namespace }: Listing, queries: readonly ListingQuery[]): ProbeBatch {
  const separator = randomBytes(16).toString('hex');
  const kinds = [...new Set(queries.flatMap(({ listing }) => listing.kinds))];
  const allNamespaces = queries.some(({ listing }) => listing.allNamespaces === true);
  const selectRows = (listing: Listing): string =>
    allNamespaces && listing.allNamespaces !== true ? prefixNamespace(listing.rows) : listing.rows;
  const rows = queries.map(({ listing }, i) => `{"${separator} ${i}\\n"}${selectRows(listing)}{"\\n"}`).join('');
  const keepNamespace = `s/^<ns ${namespace}>//;s/^<ns >//;/^<ns /d`;
  const scripts = queries.map(({ script }, i) => {
    const section = `/^${separator} ${i}$/,/^${separator}/{/^${separator}/d;${keepNamespace};p;}`;
    return sh`rows=$(printf '%s\n' "$all_rows" | sed -n ${section})
( ${script}
); printf %s ${separator}"$?;"`;
  });
  const listAll = sh`${defineKubectl(api)}
if all_rows=$(${listCommand({ api, namespace, allNamespaces, kinds, rows })} 2>/dev/null); then listing_status=ok; else listing_status=failed; fi`;
  return {
    script: concurrentProbe(lines(listAll, ...scripts)),
    answers: (out) => splitOutput(out, separator, queries.length),
  };
}
