import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fakeFacts, host, realHosts } from '../../../entries/testing.ts';
import {
  encryptionFile,
  formatConfig,
  generateKey,
  type Providers,
  parseConfig,
} from '../../../kube/encryption/config.ts';
import { unreachable } from '../../../lib/core/errors.ts';
import { reveal, type Step, sh } from '../../../lib/index.ts';
import { runOn, sessionOn, tempDir } from '../../support/resource-harness.ts';
import { sandbox } from '../../support/sandbox.ts';

/** Two control-plane nodes in sandboxes. A stub of kubectl plays their API servers and etcd. */

export const manifestPath = '/etc/kubernetes/manifests/kube-apiserver.yaml';

export const manifestWith = (path?: string): string =>
  `    - kube-apiserver\n${path === undefined ? '' : `    - --encryption-provider-config=${path}\n`}`;

const pairs = [generateKey([], new Date(0)), generateKey([], new Date(1e6))] as const;
export const [[oldKey], [newKey]] = pairs;
export const configText = (providers: Providers): string => reveal(formatConfig({ providers, keys: new Map(pairs) }));

/** `secrets` has a line `NAMESPACE/NAME VALUE` for each Secret. The Secret `locked` rejects patches. */
const kubectlStub = (folder: string): string => `cd ${folder}
case $* in
  *' etcdctl '*) awk '{ printf "\\"Key\\" : \\"/registry/secrets/%s\\"\\n\\"Value\\" : \\"%s\\"\\n", $1, $2 } END { print "\\"More\\" : false" }' secrets ;;
  *' -f -')
    key=$(sed -n '/identity/q; s/.*name: //p' ${encryptionFile} | head -n 1)
    for name in $(sed 's/.*"name":"//; s/".*//' | grep -vx locked); do sed -i "s|/$name .*|/$name k8s\${key:+:enc:secretbox:v1:$key:}x|" secrets; done ;;
  */metrics) echo "apiserver_encryption_config_controller_last_config_info{hash=\\"sha256:$(sha256sum <${encryptionFile})\\"} 1" ;;
  *'get configmap'*) cat stored ;;
  *'patch configmap'*) for patch; do :; done; ${process.execPath} -e 'process.stdout.write(JSON.parse(process.argv[1]).data.ClusterConfiguration)' "$patch" >stored ;;
esac`;

export const storedWith = (key: string): string => `k8s:enc:secretbox:v1:${key}:x`;

export interface NodeSetup {
  readonly providers?: Providers;
  /** Default: konverge's file if there are providers. */
  readonly manifest?: string;
}

/** An undefined node is unreachable. */
export async function stubCluster(setups: readonly (NodeSetup | undefined)[], secrets = 'default/a k8sx\n') {
  const folder = await tempDir();
  writeFileSync(join(folder, 'secrets'), secrets);
  writeFileSync(join(folder, 'stored'), 'apiVersion: kubeadm.k8s.io/v1beta4\n');
  const boxes = await Promise.all(setups.map(async (setup) => setup && createNode(setup, folder)));
  const views = setups.map((_setup, i) => host(`cp${i}`, `192.0.2.${i + 1}`, 'controlPlane'));
  const hosts = realHosts(views, async (view) => {
    const box = boxes[views.findIndex(({ name }) => name === view.name)];
    if (box === undefined) throw unreachable('no route to host');
    const self = { ...view, ssh: {}, become: { method: 'none' as const }, local: false };
    return { host: self, session: sessionOn('dash', box.environment, view.name), facts: fakeFacts(view) };
  });
  const reached = boxes.filter((box) => box !== undefined);
  const onAll = (script: Parameters<typeof runOn>[1]) =>
    Promise.all(reached.map(async (box) => (await runOn('dash', script, box.environment)).stdout.toString()));
  return {
    hosts,
    onAll,
    secretsFile: join(folder, 'secrets'),
    putOnAll: (path: string, text: string) => Promise.all(reached.map((box) => box.put(path, text, 0o600))),
    read: (name: 'secrets' | 'stored'): string => readFileSync(join(folder, name), 'utf8'),
    providers: async () => (await onAll(sh`cat ${encryptionFile}`)).map((text) => parseConfig(text)?.providers),
    /** Returns the changes, without the waits. */
    async run(step: Step, { on = 'cp0', check = false } = {}): Promise<readonly string[]> {
      const { appliedChanges } = await hosts.run(step, on, { check });
      return appliedChanges
        .filter(({ name }) => !name.startsWith('gate'))
        .map((change) => `${change.host} ${change.name}`);
    },
  };
}

async function createNode(
  { providers, manifest = manifestWith(providers && encryptionFile) }: NodeSetup,
  folder: string,
) {
  const box = await sandbox();
  await box.stub('kubectl', kubectlStub(folder));
  await box.stub('systemctl', 'echo inactive');
  await box.stub('pidof', 'exit 1');
  if (manifest !== '') await box.put(manifestPath, manifest);
  if (providers !== undefined) await box.put(encryptionFile, configText(providers), 0o600);
  return box;
}
