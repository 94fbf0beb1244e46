import type { AddonPreset } from '../preset.ts';
import { argoCd } from './argo-cd.ts';
import { certManager } from './cert-manager.ts';
import { gatewayApi } from './gateway-api.ts';
import { headlamp } from './headlamp.ts';
import { localPath } from './local-path.ts';
import { metallb } from './metallb.ts';
import { metricsServer } from './metrics-server.ts';
import { nodelocalDns } from './nodelocal-dns.ts';
import { traefik } from './traefik.ts';

/** In the order of installation: pods need DNS, cert-manager and Traefik need the Gateway API, and Traefik needs MetalLB. */
export const presets: readonly AddonPreset[] = [
  nodelocalDns,
  gatewayApi,
  localPath,
  metallb,
  certManager,
  metricsServer,
  traefik,
  argoCd,
  headlamp,
];
