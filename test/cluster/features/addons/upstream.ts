import { readdirSync } from 'node:fs';
import { resolve } from 'node:path';
import { afterAll, beforeAll, expect } from 'vitest';
import { presetVersion } from '../../../../cluster/features/addons/preset.ts';
import { presets } from '../../../../cluster/features/addons/presets/index.ts';
import { getAtPath } from '../../../../lib/core/objects.ts';
import { type AddonProject, addonHost } from '../../../support/addon-host.ts';
import { type ApiServer, startApiServer } from '../../../support/api-server.ts';
import { serve } from '../../../support/file-server.ts';
import { readUpstream } from '../../../support/upstream.ts';

// Shared with test/faults/large-presets.servers.test.ts.

export const folderOf = (name: string, version: string): string => `addons/${name}-${version}`;
const pathOf = (folder: string): string => resolve(process.env['KONVERGE_UPSTREAM'] ?? '', folder);

export function defaultVersion(name: string): string {
  const [preset = { versions: {} }] = presets.filter((candidate) => candidate.name === name);
  return presetVersion(preset, {}, '1.34.3');
}

/** The chart's folder replaces its archive, which upstream does not keep in git. */
export const chart = (name: string, settings: object = {}): AddonProject => ({
  addons: { [name]: { preset: true, chart: pathOf(folderOf(name, defaultVersion(name))), wait: false, ...settings } },
});

/** Serves the files at their upstream paths, so that the preset's own URLs and checksums are used. */
export async function mirror(files: Readonly<Record<string, string>>): Promise<object> {
  const entries = Object.entries(files).flatMap(([prefix, folder]) =>
    readdirSync(pathOf(folder)).map((file) => [
      `${prefix}/${file}`,
      { body: Buffer.from(readUpstream(`${folder}/${file}`)) },
    ]),
  );
  const { url } = await serve(Object.fromEntries(entries));
  return {
    kubernetesPackages: url,
    imageRepository: 'mirror.test/k8s',
    calicoImages: 'mirror.test/calico',
    releases: url,
    calicoManifests: url,
    rewrite: { 'https://raw.githubusercontent.com': url },
  };
}

/** Starts one API server for all tests of the suite. */
export function usePresetServer() {
  let api: ApiServer;
  beforeAll(async () => {
    api = await startApiServer();
  });
  afterAll(() => api.stop());

  const get = async (path: string, ...fields: (string | number)[]) => getAtPath(await api.call('GET', path), fields);
  const container = (path: string, field: string) => get(path, 'spec', 'template', 'spec', 'containers', 0, field);

  async function converge(project: AddonProject) {
    const host = await addonHost(api);
    const predicted = await host.run(project, 'site', true);
    const first = await host.run(project, 'site');
    expect(first.names).not.toEqual([]);
    expect(predicted.names).toEqual(expect.arrayContaining([...first.names]));
    expect((await host.run(project, 'site')).lines).toEqual([]);
    await host.run(project, 'verify');
    return host;
  }

  return { get, container, converge };
}
