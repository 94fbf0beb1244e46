// Renders charts and kustomizations on this machine, to learn which images they need.

import { join } from 'node:path';
import { listAt, stringAt } from '../../kube/helm/api.ts';
import { isCrd, parseRendered } from '../../kube/helm/objects.ts';
import { valuesJson } from '../../kube/helm/values.ts';
import { badInput, commandFailed } from '../../lib/core/errors.ts';
import { hasCommand, runLocal } from '../../lib/local/local-shell.ts';
import type { FetchedArtifacts, NeededWorkload } from '../../lib/resources/needs.ts';
import { sh } from '../../lib/script/sh.ts';
import { nativeArch } from './context.ts';
import { findByChecksum, type Store } from './store.ts';
import { type FoundImage, findImages } from './workload-images.ts';

type ChartWorkload = Extract<NeededWorkload, { readonly chart: unknown }>;

export interface Renderer {
  readonly store: Store;
  readonly artifacts: FetchedArtifacts;
  /** Returns the path of the helm program. */
  readonly helm: () => Promise<string>;
  /** The version of the cluster, on which a chart's objects may depend. */
  readonly kubernetes: string | undefined;
  /** The APIs of the CRDs in the workloads that were rendered so far. */
  readonly apiVersions: Set<string>;
}

/** @throws CommandFailed if the workload cannot be rendered */
export async function listWorkloadImages(workload: NeededWorkload, renderer: Renderer): Promise<readonly FoundImage[]> {
  const texts = await renderWorkload(workload, renderer);
  for (const api of texts.flatMap(findApiVersions)) renderer.apiVersions.add(api);
  return texts.flatMap(findImages);
}

async function renderWorkload(workload: NeededWorkload, renderer: Renderer): Promise<readonly string[]> {
  const { artifacts } = renderer;
  if ('chart' in workload) return renderChart(workload, renderer);
  if ('kustomization' in workload)
    return [await artifacts.output('kubectl', ['kustomize', workload.kustomization], '')];
  const { manifest } = workload;
  return ['text' in manifest ? manifest.text : await artifacts.text(manifest.sha256)];
}

/** Returns what the CRDs in a manifest add to Helm's `.Capabilities.APIVersions`. */
const findApiVersions = (text: string): readonly string[] =>
  (text.includes('CustomResourceDefinition') ? parseRendered(text) : []).filter(isCrd).flatMap(({ spec }) =>
    listAt(spec, 'versions').flatMap((version) => {
      const api = `${stringAt(spec, 'group')}/${stringAt(version, 'name')}`;
      return [api, `${api}/${stringAt(spec, 'names', 'kind')}`];
    }),
  );

/** Returns the objects and hooks of an installation and of an upgrade, which may have other hooks. */
async function renderChart(workload: ChartWorkload, renderer: Renderer): Promise<readonly string[]> {
  const { store, helm, kubernetes, apiVersions } = renderer;
  const { chart, release, namespace, values } = workload;
  const path = 'folder' in chart ? chart.folder : findArchive(store, release, chart.sha256);
  // Helm 3 prints the files in crds/ without a separator.
  const crds = (await runLocal(sh`${await helm()} show crds ${path}`)).stdout.replaceAll(/^apiVersion:/gm, '---\n$&');
  for (const api of findApiVersions(crds)) apiVersions.add(api);
  const cluster = [
    ...(kubernetes === undefined ? [] : ['--kube-version', kubernetes]),
    ...[...apiVersions, ...(workload.apiVersions ?? [])].map((api) => `--api-versions=${api}`),
  ];
  const command = sh`printf %s ${valuesJson(values ?? {})} | KUBECONFIG=/dev/null ${await helm()} template ${release} ${path} --namespace ${namespace} ${cluster} --values -`;
  const install = await runLocal(command);
  if (install.code !== 0) {
    throw commandFailed(`cannot determine the images of the release ${release}: helm template failed`, {
      said: install.stderr,
      fix: 'correct the values of the chart; if it needs an API that no earlier add-on installs, list that in apiVersions',
    });
  }
  // Without a cluster, a chart that looks up its existing Secrets refuses an upgrade.
  const upgrade = await runLocal(sh`${command} --is-upgrade`);
  return upgrade.code === 0 ? [install.stdout, upgrade.stdout] : [install.stdout];
}

function findArchive(store: Store, release: string, sha256: string): string {
  const file = findByChecksum(store, sha256);
  if (file !== undefined) return file;
  throw badInput(`the chart of the release ${release} cannot be bundled: hosts would download it directly`, {
    fix: 'get its source from pinChart (konverge/cluster), or store the chart in the project',
  });
}

/** Unpacks helm from its release archive. Without an archive, uses the one on the PATH. */
export async function prepareHelm({ workDir }: Store, archive: string | undefined): Promise<string> {
  if (archive === undefined) {
    if (await hasCommand('helm')) return 'helm';
    throw badInput('helm is needed to find the images of a chart', { fix: 'install helm on this machine' });
  }
  const helm = join(workDir, 'helm');
  const member = `linux-${nativeArch()}/helm`;
  const { code, stderr } = await runLocal(sh`tar -xzOf ${archive} ${member} >${helm} && chmod 755 ${helm}`);
  if (code === 0) return helm;
  throw commandFailed(`cannot unpack ${member}`, { said: stderr });
}
