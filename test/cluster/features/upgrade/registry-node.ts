import { assert } from 'vitest';
import { registryRedirectsStep, stageDownloads } from '../../../../entries/cluster.ts';
import { sh } from '../../../../lib/index.ts';
import { containerd } from '../../../../roles/containerd/index.ts';
import { loadFixture } from '../../../support/inventory.ts';
import { serveRelease, shellStub } from '../../../support/release-archive.ts';
import { runOn } from '../../../support/resource-harness.ts';
import { createRoleMachine, runRole } from '../../../support/role-machine.ts';

// All programs are stubs. The messages of `content fetch-blob` are those of containerd 2.3.9, shortened.

const blocked = 'callscreen: blocked http://storage.test/blob?token=%5BREDACTED%5D: scheme not permitted';

/** It answers by the name of the image, and only for the digest of that image's configuration. */
const newCtr = shellStub(`[ "$1" != --version ] || exit 0
[ "$6" = "sha256:id-\${5##*/}" ] || exit 2
case $5 in
  */redirected:1) echo 'ctr: failed to do request: destination policy: Head "…": ${blocked}' >&2; exit 1 ;;
  */mirrored:1) echo 'level=warning msg="destination policy: ${blocked}"' >&2 ;;
  */private:1) echo 'ctr: authorization failed: no basic auth credentials' >&2; exit 1 ;;
  */deleted:1) echo 'ctr: unexpected HEAD status code https://registry.test/v2/…: 404 Not Found' >&2; exit 1 ;;
esac`);

/** As in `ctr images ls`, an image has a row for its tag, one for its digest and one for its ID. */
function listImages(names: readonly string[]): string {
  const rows = names.flatMap((name) => {
    const target = `sha256:index-${name.split('/').at(-1)}`;
    const refs = [name, `${name.replace(/:1$/, '')}@${target}`, target.replace('index', 'id')];
    return refs.map((ref) => `${ref} application/vnd.oci.image.index.v1+json ${target} 2.1 MiB linux/amd64 -`);
  });
  return shellStub(`cat <<EOF\nREF TYPE DIGEST SIZE PLATFORMS LABELS\n${rows.toSorted().join('\n')}\nEOF`);
}

/** Returns a node that has these images and has downloaded containerd 2.3.9 for its upgrade. */
export async function nodeWithImages(images: readonly string[], installed = '2.3.7') {
  const box = await createRoleMachine();
  const version = (number: string) => shellStub(`echo containerd github.com/containerd/containerd/v2 v${number}`);
  await box.put('/usr/local/bin/containerd', version(installed), 0o755);
  await box.put('/usr/local/bin/ctr', listImages(images), 0o755);

  const source = await serveRelease({
    'bin/containerd': version('2.3.9'),
    'bin/containerd-shim-runc-v2': shellStub(':'),
    'bin/ctr': newCtr,
  });
  const vars = {
    versions: { kubernetes: '1.36.8', containerd: '2.3.9' },
    checksums: { 'containerd-2.3.9': { amd64: source.amd64?.sha256 } },
  };
  const [node] = (await loadFixture({ ...singleNode, files: { 'all.yaml': JSON.stringify(vars) } })).hosts;
  assert(node);
  await runRole(box, stageDownloads([containerd({ version: '2.3.9', source, takeOver: true })]), false, node);

  return {
    check: () => runRole(box, registryRedirectsStep, false, node),
    listLeftovers: async () =>
      String((await runOn('dash', sh`find /usr/local/bin -name '.konverge*'`, box.environment)).stdout),
  };
}

export const singleNode = {
  hosts: { mn01: { address: '192.168.10.11' } },
  groups: { controlPlane: ['mn01'], workers: [] },
};
