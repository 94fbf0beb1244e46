import { z } from 'zod';
import { getAtPath, getOwn, isAtLeast } from '../../../../lib/internal.ts';
import { ciliumVersions } from '../../../core/versions.ts';
import { type AddonPreset, type AddonVars, presetVersion } from '../preset.ts';

/** The files of config/crd/standard at each tag, from which upstream assembles standard-install.yaml. */
const standardFiles: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  '1.4.1': {
    backendtlspolicies: 'f94f34b0c19cab6c25b53a6e672d9a684116a4e52193531fe2abcea20b51574f',
    gatewayclasses: '7d958ad3965ea4a4996616846d9ecaf1fededbf9351b9752b8b85973936ae8c8',
    gateways: 'a02ea425fc901f197b668c9ddd56375e1f6896994914c6e6b9b4fdb85cf3ba6e',
    grpcroutes: 'b72068b42cb32051ca609e5a8dfefb16904d164abe2e71d9f3c776fae41c4dab',
    httproutes: '98c6777c22309d319292e9c288ee632006c9ffdd4272383d6f9dffa3fbccaf14',
    referencegrants: 'd74fc2f8e90094f4c4d6dc13a2d720011a40e30e5640b3e2a2051fac820f6584',
  },
  '1.6.1': {
    backendtlspolicies: '0d48c9e4b53dd9510cf615b9b1192d9d7afb07a1cc0498c9515627cb1c075419',
    gatewayclasses: '53710048ba26f8620eed59d5e51b157ecf040daf5c6eef31a4b991e0808c4be5',
    gateways: '25b885f5870b8fff1ae82efa2628b2761cef3745900c2aecf8fb76629a01255a',
    grpcroutes: '53a8d029da8f07e55d3fa58a5cf6de5950dab19fbb8d6a8082fb5e51ca5ef6fc',
    httproutes: 'a424a0d6c953b162e71d1d97bb7e75012d8f1ac264e7274f2763d1b96ab39852',
    listenersets: 'bf4d4b02564999b2558b96e31465129895db9b3a8adfb90adb9c80eac52a3a70',
    referencegrants: '8c645e9333cfa67790cc2a53e0c00076f88b2bd4230d2b49688c78bc34f9b2c3',
    tcproutes: 'd5104d0cf30e924f5e3c9e2e76abd46876401c34ca33b9e79321523eee78c7f6',
    tlsroutes: 'bb8b67926e5d9652cbfd2e19063b7c1d9e78806c9dd671608f57baef2f2e3bbb',
    udproutes: '4b80684c2bf8ef4b0a2a3ab45164ac9f96258fc69912645ff50ced595b0aa6de',
    vap_safeupgrades: 'afb0ea1b3cc2e9344d93b0926fbe741aeb48ab4439f9f7b4b77b9ac94faf6c2e',
  },
};

const options = z.object({
  channel: z.enum(['standard', 'experimental']).optional().describe('gateway-api: release channel; default: standard'),
});

const isForCilium = ({ network }: AddonVars): boolean =>
  network.plugin === 'cilium' && getAtPath(network.cilium?.values, ['gatewayAPI', 'enabled']) === true;

/** Before 1.20, Cilium's operator needs TLSRoute in v1alpha2 if it exists, which the standard channel does not serve. */
function pairWithCilium(vars: AddonVars): string | undefined {
  const cilium = presetVersion(
    { versions: ciliumVersions },
    { version: vars.network.cilium?.version },
    vars.versions.kubernetes,
  );
  return isForCilium(vars) && !isAtLeast(cilium, '1.20') ? '1.4.1' : undefined;
}

/** Only the CRDs; a controller that implements them is another add-on. Since 1.5 their rules need Kubernetes 1.31. */
export const gatewayApi: AddonPreset = {
  name: 'gateway-api',
  options,
  versions: { '1.29': '1.4.1', '1.31': '1.6.1' },
  pairedVersion: pairWithCilium,
  // Cilium's chart and operator look for the CRDs when they start.
  stage: (vars) => (isForCilium(vars) ? 'beforeNetwork' : undefined),
  source({ version, settings }) {
    const { channel = 'standard' } = options.parse(settings);
    const files = channel === 'standard' ? getOwn(standardFiles, version) : undefined;
    const release = `https://github.com/kubernetes-sigs/gateway-api/releases/download/v${version}`;
    if (files === undefined) return { manifests: [{ url: `${release}/${channel}-install.yaml` }] };
    const folder = `https://raw.githubusercontent.com/kubernetes-sigs/gateway-api/v${version}/config/crd/standard`;
    const manifests = Object.entries(files).map(([name, sha256]) => ({
      url: `${folder}/gateway.networking.k8s.io_${name}.yaml`,
      sha256,
    }));
    return { manifests };
  },
};
