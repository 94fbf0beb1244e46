import { expect, it } from 'vitest';
import { selectImages } from '../../../commands/bundle/images.ts';
import { findImages } from '../../../commands/bundle/workload-images.ts';

const digest = `sha256:${'a'.repeat(64)}`;
const pod = (spec: string): string => `kind: Pod\nspec: ${spec}`;

/** Marks a guess with `?`. */
const list = (manifest: string): readonly string[] =>
  selectImages(findImages(manifest), {}).map(({ ref, isCertain }) => (isCertain ? ref : `${ref}?`));

it.each([
  [
    pod('{ containers: [{ image: nginx }], initContainers: [{ image: "a/b:1" }] }'),
    ['docker.io/a/b:1', 'docker.io/library/nginx:latest'],
  ],
  [
    pod('{ containers: [{ image: "docker.io/busybox:1" }, { image: "index.docker.io/busybox:1" }] }'),
    ['docker.io/library/busybox:1'],
  ],
  [pod(`{ containers: [{ image: "r.test:5000/a:1@${digest}" }] }`), [`r.test:5000/a@${digest}`]],
  [pod('{ volumes: [{ image: { reference: "r.test/data:1" } }] }'), ['r.test/data:1']],
  [pod('{ containers: [{ image: auto }, { image: "" }, { name: patched }] }'), []],
  [
    'kind: CronJob\nspec: { jobTemplate: { spec: { template: { spec: { containers: [{ image: "r.test/a:1" }] } } } } }',
    ['r.test/a:1'],
  ],
  [
    'kind: List\nitems: [{ kind: Secret, stringData: { image: "r.test/b:1" } }, { spec: { containers: [{ image: "r.test/a:1" }] } }]',
    ['r.test/a:1'],
  ],
  ['kind: CustomResourceDefinition\nspec: { example: { containers: [{ image: "r.test/a:1" }] } }', []],
  ['kind: Prometheus\nspec: { image: "r.test/a:v2", imagePullPolicy: Always }', ['r.test/a:v2?']],
  [
    pod('{ containers: [{ args: ["--acme-http01-solver-image=r.test/a:v1", "--listen=localhost:80"] }] }'),
    ['r.test/a:v1?'],
  ],
  [pod('{ containers: [{ args: ["--helper-image", "r.test/a:v1", "--server", "r.test:80"] }] }'), ['r.test/a:v1?']],
  [
    pod(
      '{ containers: [{ env: [{ name: RELATED_IMAGE_DB, value: "r.test/a:1" }, { name: IMAGE_URL, value: "http://r.test:80" }] }] }',
    ),
    ['r.test/a:1?'],
  ],
  [
    'kind: ConfigMap\ndata:\n  pod.yaml: |\n    containers:\n    - name: helper\n      image: busybox\n',
    ['docker.io/library/busybox:latest?'],
  ],
  [`kind: ConfigMap\ndata:\n  config.json: '{"sidecarImage": "r.test/a:1", "image": "{{ .Image }}"}'`, ['r.test/a:1?']],
])('%j needs %j', (manifest, expected) => expect(list(manifest)).toEqual(expected));

it('skips images by glob, and requires those that the operator lists', () => {
  const found = ['r.test/a:1', 'r.test/a-windows:1'].map((ref) => ({ ref, isCertain: false }));
  expect(selectImages(found, { extraImages: ['r.test/a:1', 'redis'], skippedImages: ['r.test/*-windows:*'] })).toEqual([
    { ref: 'docker.io/library/redis:latest', isCertain: true },
    { ref: 'r.test/a:1', isCertain: true },
  ]);
});
