import { type AddonHealth, checkAddon } from '../../../kube/addons/health.ts';
import { type AddonRecord, addonRecordsProbe } from '../../../kube/addons/record.ts';
import type { ReadContext } from '../../../lib/index.ts';
import { formatCount, omitUndefined } from '../../../lib/internal.ts';
import { createFinding, type Finding, type Status } from '../../core/status.ts';
import type { ClusterHost } from '../../core/topology.ts';
import type { ClusterVars } from '../../vars.ts';
import { type AddonEntry, isAbsent, listAddons } from './entries.ts';
import { leftoverFix, leftoverProblem } from './leftovers.ts';

type Certificate = AddonHealth['certificates'][number] & { readonly days: number };

/** An add-on that the vars list, the cluster has, or both. A network plugin can be one that only the cluster has. */
export interface AddonState {
  readonly name: string;
  readonly entry: AddonEntry | undefined;
  readonly record: AddonRecord | undefined;
  /** Known only for an add-on that should be installed. */
  readonly health: AddonHealth | undefined;
  /** The certificates in its Secrets that have expired, or expire within `status.certificateDays`. */
  readonly expiring: readonly Certificate[];
}

/** Whether the vars can install add-ons. All network plugins but these are installed as one. */
export const usesAddons = (vars: ClusterVars): boolean =>
  vars.addons !== undefined || !['calico', 'manifest', 'none'].includes(vars.network.plugin);

const isNetworkPlugin = ({ entry, record }: AddonState): boolean => entry === undefined && record?.listed !== true;

export async function probeAddons(
  context: Pick<ReadContext<ClusterVars>, 'read'>,
  { name: host, vars }: ClusterHost,
): Promise<readonly AddonState[]> {
  const records = await context.read(host, addonRecordsProbe);
  const entries = listAddons(vars);
  return Promise.all(
    [...new Set([...entries.map(({ name }) => name), ...records.keys()])].map(async (name) => {
      const entry = entries.find((candidate) => candidate.name === name);
      const record = records.get(name);
      const isWanted = entry !== undefined && !isAbsent(entry);
      const health = await checkAddon((probe) => context.read(host, probe), record);
      const expiring = listExpiring(health, vars.status.certificateDays);
      return { name, entry, record, health: isWanted ? health : undefined, expiring };
    }),
  );
}

function listExpiring({ certificates }: AddonHealth, limit: number): readonly Certificate[] {
  const now = Date.now();
  return certificates
    .map((certificate) => ({ ...certificate, days: Math.floor((certificate.until.getTime() - now) / 86_400_000) }))
    .filter(({ days }) => days < limit);
}

export const addonFindings = (state: AddonState): readonly Finding[] => [
  ...(isNetworkPlugin(state) ? [] : healthFindings(state)),
  ...state.expiring.map((certificate) => certificateFinding(state, certificate)),
];

function certificateFinding(state: AddonState, { secret, key, until, days, source }: Certificate): Finding {
  const isPlugin = isNetworkPlugin(state);
  const owner = isPlugin ? 'the network plugin' : `add-on ${state.name}`;
  const site = `npx konverge site --tags ${isPlugin ? 'network' : state.name}`;
  const expiry = days < 0 ? `expired on ${until.toISOString().slice(0, 10)}` : `expires in ${formatCount(days, 'day')}`;
  const fix =
    source === 'chart'
      ? `replace it in the values; if the chart generates it, delete the Secret and change any value; then run ${site}`
      : `replace it in the manifest or in objects, then run ${site}`;
  const message = `${owner} has a certificate in ${key} of ${secret}, which ${expiry}`;
  return createFinding('warning', 'certificate', message, { fix });
}

function healthFindings({ name, entry, record, health }: AddonState): readonly Finding[] {
  const finding = (severity: Finding['severity'], text: string, fix: string): Finding =>
    createFinding(severity, 'addon', `add-on ${name} ${text}`, { fix });
  const site = `npx konverge site --tags ${name}`;
  if (entry === undefined) return [finding('note', leftoverProblem, leftoverFix(name))];
  if (health === undefined) return record === undefined ? [] : [finding('warning', 'has not been removed yet', site)];
  return [
    ...health.broken.map((text) => finding('error', text, site)),
    ...health.unready.map(({ title }) =>
      finding(
        entry.settings.wait === false ? 'warning' : 'error',
        `has ${title}, which is not ready`,
        'check its pods with `kubectl describe`',
      ),
    ),
    ...health.drift.map((title) => finding('warning', `has ${title}, which was changed or deleted by hand`, site)),
  ];
}

export const toAddonsSection = (states: readonly AddonState[]): NonNullable<Status['addons']> =>
  states
    .filter((state) => !isNetworkPlugin(state))
    .filter(({ record, health }) => record !== undefined || health !== undefined)
    .map(({ name, record, health }) => ({
      name,
      installed: record !== undefined,
      ...omitUndefined({
        version: record?.preset?.version,
        healthy: health && health.broken.length + health.unready.length === 0,
      }),
    }));
