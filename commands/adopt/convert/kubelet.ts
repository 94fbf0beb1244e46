import { posix } from 'node:path';
import { mergeConfigFields } from '../../../kube/api/component-config.ts';
import { checkKubeletHealth } from '../../../kube/api/kubectl.ts';
import { waitForNodeRegistered } from '../../../kube/api/waits.ts';
import { fileSetResources, listFileSets } from '../../../kube/kubeadm/component-files.ts';
import { listNodeAddresses, type Machine } from '../../../kube/kubeadm/config.ts';
import { type ClusterSettings, formatEndpoint } from '../../../kube/kubeadm/settings.ts';
import { flagsFile, withFlags } from '../../../kube/kubelet/files.ts';
import { oneShot } from '../../../kube/one-shot.ts';
import { adminConf, criSocket, kubeletConf, kubeletConfig } from '../../../kube/paths.ts';
import { type AnyResource, file, sh } from '../../../lib/index.ts';
import { isAtLeast, poll, rootFile } from '../../../lib/internal.ts';
import { kubePackages } from '../../../roles/kube-packages/index.ts';
import { waitForStableKubelet } from '../../../roles/kubelet-upgrade/internal.ts';
import { isKubesprayNode, kubespray } from '../kubespray.ts';
import { readKubeletConfig } from '../read/kubelet.ts';
import type { Survey } from '../read/survey.ts';
import { parseUnit } from '../read/unit-file.ts';
import { pointedAtEndpoint } from './endpoint.ts';
import { type Conversion, keptAside, previewed, restoreOnFailure } from './steps.ts';

// Runs the kubelet from the packages, with kubeadm's files. Its pods keep running.

/** A link to /dev/null here disables the drop-in of the package. */
const dropInMask = '/etc/systemd/system/kubelet.service.d/10-kubeadm.conf';

/** Removes the files that take precedence over the packages, and restarts the kubelet. */
function packagedKubelet(obsolete: readonly string[]): AnyResource {
  const what = 'restart the kubelet from its package';
  const script = sh`trap '' HUP PIPE
rm -f ${[...obsolete, dropInMask]} && systemctl daemon-reload && systemctl reenable --quiet kubelet && systemctl restart kubelet || exit 1
${poll(checkKubeletHealth, { seconds: 60 })} || { journalctl -u kubelet -n 20 --no-pager >&2; exit 1; }`;
  return oneShot('adopt', 'kubelet', [{ path: what }], (host) => host.run(script, { what }));
}

const keptDropIn = `${posix.dirname(dropInMask)}/20-konverge-adopt.conf`;

/** Returns a drop-in with the IP filter of the kubelet's unit, which Kubespray's hardening guide sets, or no text. */
export function renderKeptDirectives({ files }: Survey): string {
  const directives = [...parseUnit(files.get(kubespray.kubeletUnit) ?? '')].flatMap(([name, values]) =>
    /^Service\.IPAddress(?:Allow|Deny)$/.test(name) ? values.map((value) => `${name.split('.')[1]}=${value}\n`) : [],
  );
  return directives.length === 0 ? '' : `# From the unit that adopt replaced.\n[Service]\n${directives.join('')}`;
}

export const buildKubeletFlags = (host: Machine, settings: ClusterSettings): Readonly<Record<string, string>> => ({
  // Up to 1.33, kubeadm keeps the socket in this file.
  ...(!isAtLeast(settings.version, '1.34') && { 'container-runtime-endpoint': criSocket }),
  'node-ip': listNodeAddresses(host, settings).join(','),
  ...settings.kubeletExtraArgs,
});

function buildKubeletFiles({ host, settings, survey }: Conversion): readonly AnyResource[] {
  const directives = renderKeptDirectives(survey);
  return [
    ...listFileSets(settings.files, ['kubelet']).flatMap(fileSetResources),
    file(kubeletConfig, { ...rootFile, content: mergeConfigFields(readKubeletConfig(survey), settings.kubelet) }),
    file(flagsFile, { ...rootFile, content: withFlags('', buildKubeletFlags(host, settings)) }),
    ...(directives === '' ? [] : [file(keptDropIn, { ...rootFile, content: directives })]),
  ];
}

export async function convertKubelet(conversion: Conversion): Promise<void> {
  const { context, host, vars, settings, survey } = conversion;
  const { ensure } = context;
  const [obsolete, repositories] = [
    [...survey.list('kubeletOverrides'), ...survey.list('programs')],
    survey.list('repositories'),
  ];
  const kubeconfigs = [kubeletConf, adminConf, '/etc/kubernetes/super-admin.conf'];
  const changes = [
    'restart the kubelet; pods keep running',
    `install and hold the packages kubeadm, kubelet and kubectl ${settings.version}`,
    ...[...repositories, ...obsolete].map((path) => `remove ${path}`),
    `write ${kubeletConfig} and ${flagsFile}`,
    renderKeptDirectives(survey) !== '' && `keep the IP filter of the unit in ${keptDropIn}`,
    `point the kubeconfigs at ${formatEndpoint(settings)}`,
  ];
  await previewed(conversion, 'kubelet', changes, async () => {
    await ensure(keptAside('kubelet', [kubeletConfig, flagsFile, ...kubeconfigs, ...obsolete]));
    const undo = isKubesprayNode(survey)
      ? sh`mkdir -p ${posix.dirname(dropInMask)} && ln -sf /dev/null ${dropInMask}`
      : sh``;
    await restoreOnFailure(conversion, { name: 'kubelet', unit: 'kubelet.service', undo }, async () => {
      // The files come first, because the packages may restart the kubelet.
      await ensure(buildKubeletFiles(conversion));
      // The node may have another patch release.
      await context.use(kubePackages({ ...vars.kubePackages(host), upgrade: true }));
      await ensure(pointedAtEndpoint(kubeconfigs, settings), packagedKubelet(obsolete), waitForNodeRegistered(host));
      // At first the Node has its old status, and the kubelet ignores the removal of a static pod.
      await ensure(waitForStableKubelet(host.name, 10));
    });
  });
}
