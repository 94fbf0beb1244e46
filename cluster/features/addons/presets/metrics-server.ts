import { getOwn } from '../../../../lib/internal.ts';
import { getKubeletSettings } from '../../../core/kubelet-settings.ts';
import { mirroredImage } from '../../../core/mirrors.ts';
import { parseArgs, parseBoolean } from '../../../core/values.ts';
import type { AddonPreset, ConfigFields, PresetInput } from '../preset.ts';

/** The digests in the chart repository's index.yaml. */
const checksums: Readonly<Record<string, string>> = {
  '3.12.2': 'e904ffa2fe33c429e12cac8aa013ba38f42d944e315d060e94230a53b98985cf',
  '3.13.1': '084e6edb680cf4e2acc30bd496568c53fdf663cbacf6e17876b25785c35b7a13',
};

/** A kubelet's own certificate is self-signed, so metrics-server can verify only one that the cluster has signed. */
function verifiesKubelets({ settings }: PresetInput): boolean {
  const flags = parseArgs([settings.values?.['defaultArgs'], settings.values?.['args']].flat());
  return !['kubelet-insecure-tls', 'deprecated-kubelet-completely-insecure'].some((flag) => parseBoolean(flags[flag]));
}

/** An operator who installs kubelet certificates in another way names their files. */
export const hasOwnKubeletCertificate = ({ kubeadm, componentFiles }: PresetInput['vars']): boolean =>
  (getKubeletSettings(kubeadm).get('tlsCertFile') ?? '') !== '' ||
  Object.values(componentFiles?.kubelet ?? {}).some(({ flag }) => flag === 'tls-cert-file');

const needsSignedCertificates = (input: PresetInput): boolean =>
  verifiesKubelets(input) && !hasOwnKubeletCertificate(input.vars);

export const metricsServer: AddonPreset = {
  name: 'metrics-server',
  namespace: 'kube-system',
  versions: { '1.29': '3.12.2', '1.31': '3.13.1' },
  source: ({ version }) => ({
    chart: {
      url: `https://github.com/kubernetes-sigs/metrics-server/releases/download/metrics-server-helm-chart-${version}/metrics-server-${version}.tgz`,
      sha256: getOwn(checksums, version),
    },
  }),
  values: ({ vars }) => ({
    image: { repository: mirroredImage(vars, 'registry.k8s.io/metrics-server/metrics-server') },
  }),
  // After a removal nothing approves the renewals, so the kubelets return to self-signed certificates.
  kubelet: (input): ConfigFields =>
    needsSignedCertificates(input) ? { serverTLSBootstrap: input.settings.state !== 'absent' } : {},
  checkNode(input) {
    const isOff = getKubeletSettings(input.vars.kubeadm).get('serverTLSBootstrap') === false;
    if (!isOff || !needsSignedCertificates(input)) return [];
    const message = 'verifies the certificates of the kubelets, but serverTLSBootstrap is switched off';
    const fix = 'remove that setting from kubeadm, or add --kubelet-insecure-tls to values.args';
    return [{ path: [], message, fix }];
  },
};
