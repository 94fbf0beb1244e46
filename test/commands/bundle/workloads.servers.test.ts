import { join } from 'node:path';
import { expect, test } from 'vitest';
import { openStore } from '../../../commands/bundle/store.ts';
import { listWorkloadImages, type Renderer } from '../../../commands/bundle/workloads.ts';
import { installClusterPrograms } from '../../support/api-server.ts';
import { editedChart } from '../../support/helm.ts';
import { tempDir } from '../../support/resource-harness.ts';

test('a chart is rendered with the APIs of its own CRDs, of earlier workloads and of apiVersions', async () => {
  const guard = `{{- range list "sample.test/v1/Widget" "earlier.test/v1" "listed.test/v2" }}
{{- if not ($.Capabilities.APIVersions.Has .) }}{{ fail (print "missing " .) }}{{ end }}
{{- end }}\n`;
  const folder = await editedChart('templates/pods.yaml', (text) => `${text}${guard}`);
  const renderer: Renderer = {
    store: openStore(await tempDir(), { warn: () => {} }),
    artifacts: { text: () => expect.unreachable(), output: () => expect.unreachable() },
    helm: async () => join((await installClusterPrograms()).helm, '3.19.0/helm'),
    kubernetes: '1.34.3',
    apiVersions: new Set(),
  };
  const chart = { chart: { folder }, release: 'app', namespace: 'app', values: { image: 'mirror.test/app:1' } };
  const missing = (api: string) => ({ details: { said: expect.stringContaining(`missing ${api}`) } });
  await expect(listWorkloadImages(chart, renderer)).rejects.toMatchObject(missing('earlier.test/v1'));

  const text = JSON.stringify({
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: 'things.earlier.test' },
    spec: { group: 'earlier.test', names: { kind: 'Thing' }, versions: [{ name: 'v1' }] },
  });
  await listWorkloadImages({ manifest: { text } }, renderer);
  await expect(listWorkloadImages(chart, renderer)).rejects.toMatchObject(missing('listed.test/v2'));
  const images = await listWorkloadImages({ ...chart, apiVersions: ['listed.test/v2'] }, renderer);
  expect(images.map(({ ref }) => ref)).toContain('mirror.test/app:1');
});
