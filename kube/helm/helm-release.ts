import type { Change, Reader, Resource } from '../../lib/resources/contract.ts';
import { declareDownload } from '../../lib/resources/downloads.ts';
import type { NeededWorkload, Needs } from '../../lib/resources/needs.ts';
import { driftChanges, isUncertain, recoveryChange, upgradeReasons } from './changes.ts';
import { type Chart, type ChartSource, resolveChart, urlsOf } from './chart.ts';
import { deploy } from './deploy.ts';
import { type DesiredRelease, refuseForeign } from './desired.ts';
import { explainRelease } from './explain.ts';
import { type Operation, type ReleaseOptions, resolveRelease, startOperation } from './operation.ts';
import { type HelmReleaseState, releaseProbe } from './probe.ts';
import { archivePath } from './render.ts';
import { createSensitive } from './sensitive.ts';
import { chartDownload } from './staged-chart.ts';
import { parseValues } from './values.ts';

export interface HelmReleaseOptions extends ReleaseOptions {
  readonly chart: ChartSource;
  /** JSON data, with Secrets at any depth. It replaces the values of the previous revision. */
  readonly values?: Readonly<Record<string, unknown>> | undefined;
  /** Waits until the objects are ready, and rolls an upgrade back if they are not. Default: true. */
  readonly wait?: boolean | undefined;
  /** Default: true. */
  readonly createNamespace?: boolean | undefined;
  /** Leaves out the chart's crds/ folder, which is otherwise installed and upgraded. Default: false. */
  readonly skipCrds?: boolean | undefined;
  /** APIs that a bundle assumes when it renders the chart, besides those of the CRDs in earlier workloads. */
  readonly apiVersions?: readonly string[] | undefined;
}

/**
 * Installs or upgrades a Helm release with the host's helm, and restores its objects after manual changes. A new
 * revision is made only if the chart or the values changed.
 * @throws BadInput for invalid options; Refused for somebody else's release or a wrong checksum; CommandFailed
 * @example
 * ```ts
 * await ensure(
 *   helmRelease('shop', {
 *     kubeconfig: adminConf,
 *     namespace: 'shop',
 *     chart: { repository: 'oci://registry.example.com/charts', name: 'shop', version: '1.4.2' },
 *     values: { replicas: 3 },
 *   }),
 * );
 * ```
 */
export function helmRelease(name: string, options: HelmReleaseOptions): Resource<HelmReleaseState> {
  const release = resolveRelease('helmRelease', name, options);
  const { wait = true, createNamespace = true, skipCrds = false } = options;
  const chart = resolveChart(`helmRelease ${name}`, options.chart);
  const values = parseValues(`helmRelease ${name}`, options.values ?? {});
  const desired: DesiredRelease = { chart, values, wait, createNamespace, skipCrds };
  const start = (host: Reader): Operation => {
    const operation = startOperation(host, release);
    operation.sensitive.addValues(values.data, values.secretPaths);
    return operation;
  };
  const probe = releaseProbe(release);
  const download = chartDownload(chart, {
    kept: archivePath(release),
    willChange: async (read) => needsChart(desired, await read(probe)),
    start,
  });
  return {
    ...(download && declareDownload(download)),
    kind: 'helmRelease',
    id: `${release.namespace}/${name}`,
    probe,
    refuse: ({ history }) => refuseForeign(release, history),
    diff: (state) => diffRelease(desired, state),
    explain: async (host, changes) => (changes.some(isUncertain) ? [] : explainRelease(start(host), desired)),
    apply: (host) => deploy(start(host), desired),
    manages: { [`Helm release ${release.namespace}/${name}`]: 'installed' },
    needs: listNeeds(chart, {
      release: name,
      namespace: release.namespace,
      values: options.values ?? {},
      ...(options.apiVersions && { apiVersions: options.apiVersions }),
    }),
  };
}

function listNeeds(
  { source, digest }: Chart,
  workload: Omit<Extract<NeededWorkload, { readonly chart: unknown }>, 'chart'>,
): Needs {
  if ('archive' in source) return { workloads: [{ ...workload, chart: { folder: source.path } }] };
  if (digest === undefined) return {};
  const files = 'url' in source ? [{ urls: urlsOf(source), sha256: digest }] : [];
  return { files, workloads: [{ ...workload, chart: { sha256: digest } }] };
}

/** Drift is repaired without the chart. */
const needsChart = (desired: DesiredRelease, { current }: HelmReleaseState): boolean =>
  current === undefined || upgradeReasons(current, desired).length > 0;

function diffRelease(desired: DesiredRelease, { problem, history, current }: HelmReleaseState): readonly Change[] {
  const { chart, values } = desired;
  if (problem !== undefined) return [{ path: `install ${chart.title} (${problem})`, dependsOn: 'the cluster state' }];
  const last = history.at(-1);
  if (last === undefined || last.status === 'uninstalled') return [{ path: 'install', to: chart.title }];
  if (last.status !== 'deployed') return [recoveryChange(last)];
  if (current === undefined) return [{ path: `verify and record the objects of revision ${last.number}` }];
  const reasons = upgradeReasons(current, desired);
  if (current.drift.length === 0) return reasons;
  const sensitive = createSensitive();
  sensitive.addValues(current.release.values, [...values.secretPaths, ...(current.record?.secretValues ?? [])]);
  sensitive.addObjects(current.objects.flatMap((object) => [object.desired, object.live]));
  return [...reasons, ...driftChanges(current.drift, sensitive)];
}
