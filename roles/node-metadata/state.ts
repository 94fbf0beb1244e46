import { z } from 'zod';
import type { ApiServer } from '../../kube/api/kubectl.ts';
import { jsonpathRows, readRows, withSharedListing } from '../../kube/api/listing.ts';
import { nodeListing } from '../../kube/api/nodes.ts';
import { type Probe, sh } from '../../lib/index.ts';

/** The annotation that lists what konverge has set on a Node, and may therefore remove. */
export const recordAnnotation = 'konverge/managed';

const keys = z.array(z.string()).optional();
const recordSchema = z.object({
  labels: keys,
  annotations: keys,
  /** Each as `KEY:EFFECT`. */
  taints: keys,
  /** The vars decide about the control-plane taint, so the default returns when they no longer do. */
  controlPlaneTaint: z.literal(true).optional(),
});
export type OwnershipRecord = z.output<typeof recordSchema>;

// Loose, because a patch writes other people's taints back with all their fields.
const taintList = z.array(z.looseObject({ key: z.string(), value: z.string().optional(), effect: z.string() }));
const stringMap = z.record(z.string(), z.string());

export type LiveTaint = z.output<typeof taintList>[number];
export type StringMap = Readonly<Record<string, string>>;

export interface LiveNode {
  readonly name: string;
  readonly created: Date;
  readonly taints: readonly LiveTaint[];
  readonly labels: StringMap;
  readonly annotations: StringMap;
}

export type LiveNodes = ReadonlyMap<string, LiveNode>;

/** An annotation that cannot be read owns nothing. */
export function parseRecord(text = '{}'): OwnershipRecord {
  try {
    return recordSchema.parse(JSON.parse(text));
  } catch {
    return {};
  }
}

const commonFields = ['{.metadata.name}', '{.metadata.creationTimestamp}', '{.spec.taints}'];

/** Lists all Nodes with their labels, annotations and taints. */
export const nodesProbe = (api: ApiServer): Probe<LiveNodes> =>
  listNodes(api, ['{.metadata.labels}', '{.metadata.annotations}'], ([labels, annotations]) => ({
    labels: labels ? stringMap.parse(JSON.parse(labels)) : {},
    annotations: annotations ? stringMap.parse(JSON.parse(annotations)) : {},
  }));

/** Lists all Nodes with only their taints and the ownership annotation, which is a fraction of the output. */
export const nodeRecordsProbe = (api: ApiServer): Probe<LiveNodes> =>
  listNodes(
    api,
    [`{.metadata.annotations.${recordAnnotation}}`],
    ([record]): Pick<LiveNode, 'labels' | 'annotations'> => ({
      labels: {},
      annotations: record ? { [recordAnnotation]: record } : {},
    }),
  );

function listNodes(
  api: ApiServer,
  fields: readonly string[],
  parseFields: (cells: readonly string[]) => Pick<LiveNode, 'labels' | 'annotations'>,
): Probe<LiveNodes> {
  const rows = jsonpathRows('Node', [...commonFields, ...fields].join('{"\\t"}'));
  const listing = nodeListing(api, rows);
  const parseRow = (line: string): readonly (readonly [string, LiveNode])[] => {
    const [name = '', created = '', taints, ...cells] = line.split('\t');
    if (taints === undefined) return [];
    const node = { name, created: new Date(created), taints: taints ? taintList.parse(JSON.parse(taints)) : [] };
    return [[name, { ...node, ...parseFields(cells) }]];
  };
  return {
    script: withSharedListing(
      listing,
      sh`${readRows(listing)}
printf '%s\n' "$rows"`,
    ),
    parse: (out) => new Map(out.toString('utf8').split('\n').flatMap(parseRow)),
  };
}
