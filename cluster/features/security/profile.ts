// What `security.profile: cis` sets besides encryption, the audit log and Pod Security. See docs/operations/cis.md.

import { z } from 'zod';
import { caFile } from '../../../kube/paths.ts';
import { hasOwnKubeletCertificate } from '../addons/presets/metrics-server.ts';
import type { SecurityFeature } from './feature.ts';

export const profileSetting = z
  .enum(['cis'])
  .describe(
    'cis applies the CIS Kubernetes Benchmark, and enables encryption, audit and podSecurity unless they are set',
  );

export const cisExceptionsSetting = z
  .record(z.string(), z.string().trim().min(1))
  .describe('controls whose failure the CIS report accepts, by id, each with your reason');

/** For TLS 1.2; those of TLS 1.3 cannot be configured. HTTP/2 requires the first two. */
const cipherSuites = [
  'TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256',
  'TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256',
  'TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384',
  'TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384',
];

export const kubeletCaFlag = 'kubelet-certificate-authority';

export const profile: SecurityFeature<z.output<typeof profileSetting>> = {
  contribute: (_, { vars }) => ({
    apiServer: {
      flags: {
        [kubeletCaFlag]: caFile,
        profiling: 'false',
        'service-account-extend-token-expiration': 'false',
        'tls-cipher-suites': cipherSuites.join(','),
      },
      listFlags: { 'enable-admission-plugins': listAdmissionPlugins(vars.kubeadm.apiServerExtraArgs) },
    },
    controllerManager: { flags: { profiling: 'false', 'terminated-pod-gc-threshold': '1000' } },
    scheduler: { flags: { profiling: 'false' } },
    kubelet: {
      fields: {
        podPidsLimit: 16_384,
        seccompDefault: true,
        tlsCipherSuites: cipherSuites,
        ...(!hasOwnKubeletCertificate(vars) && { serverTLSBootstrap: true }),
      },
    },
  }),
};

/** The API server does not start if a plugin is both enabled and disabled. */
function listAdmissionPlugins(flags: Readonly<Record<string, string>>): readonly string[] {
  const disabled = (flags['disable-admission-plugins'] ?? '').split(',');
  return ['NodeRestriction', 'DenyServiceExternalIPs'].filter((name) => !disabled.includes(name));
}
