import { expect, test } from 'vitest';
import { clusterVars } from '../../../cluster/vars.ts';
import { translateVars } from '../../../commands/import-kubespray/translate.ts';
import { parseVarsYaml } from '../../../lib/inventory/yaml-tree.ts';

function translate(yaml: string) {
  const { tree } = parseVarsYaml(yaml, 'all.yml', {}, { dialect: 'ansible' });
  return translateVars(new Map(tree?.entries), clusterVars);
}

const images = (imageRepository: string, imageLayout: string) => ({
  extends: 'upstream',
  imageRepository,
  imageLayout,
});
const aliyun = 'registry.aliyuncs.com/google_containers';

test.each([
  ['kube_image_repo: registry.k8s.io\nquay_image_repo: quay.io\ngithub_url: https://github.com', []],
  ['registry_host: m.test\nkube_image_repo: "{{ registry_host }}"', [images('m.test', 'upstream')]],
  ['kube_image_repo: m.test\ncoredns_image_repo: "{{ kube_image_repo }}/coredns"', [images('m.test', 'flat')]],
  [`kube_image_repo: ${aliyun}`, [images(aliyun, 'flat')]],
  [
    'quay_image_repo: m.test',
    [{ extends: 'upstream', calicoImages: 'm.test/calico' }, { 'quay.io': { mirrors: ['https://m.test'] } }],
  ],
  ['docker_image_repo: m.test/hub', [{ 'docker.io': { mirrors: ['https://m.test/v2/hub'], overridePath: true } }]],
  [
    'gcr_image_repo: m.test\ncontainerd_registries_mirrors: [{ prefix: m.test, mirrors: [{ host: "http://m.test" }] }]',
    [{ 'gcr.io': { mirrors: ['http://m.test'] } }, { 'm.test': { mirrors: ['http://m.test'] } }],
  ],
])('converts %j', (yaml, values) => {
  const { translated, untranslated } = translate(yaml);
  expect(translated.map(({ value }) => value)).toEqual(values);
  expect(untranslated).toEqual([]);
});

test('converts files_repo, and reports that it has no packages', () => {
  const calicoManifests = 'https://m.test/raw.githubusercontent.com/projectcalico/calico';
  expect(translate('files_repo: https://m.test/')).toMatchObject({
    translated: [{ value: { releases: 'https://m.test/github.com', calicoManifests } }],
    untranslated: [{ alternative: expect.stringContaining('mirror.kubernetesPackages') }],
  });
});

test('does not copy a password', () => {
  const translation = translate('files_repo: https://robot:hunter2@m.test');
  expect(translation.untranslated).toMatchObject([{ name: 'files_repo' }]);
  expect(JSON.stringify(translation)).not.toContain('hunter2');
});
