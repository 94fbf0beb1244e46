import { createHash } from 'node:crypto';
import { getBundleUrl } from '../artifacts/mirrors.ts';
import type { ClusterVars } from '../schema/index.ts';

/** The proxy with all that is asked without it; undefined = there is none. */
export function buildProxyVars(vars: ClusterVars) {
  const { proxy, cluster } = vars;
  if (proxy === undefined) return undefined;
  const { vip, name } = cluster.endpoint;
  const bundle = getBundleUrl(vars);
  return {
    http: proxy.http,
    https: proxy.https ?? proxy.http,
    except: [
      'localhost',
      '127.0.0.1',
      vip,
      ...(name === undefined ? [] : [name]),
      ...(bundle === undefined ? [] : [new URL(bundle).hostname]),
      cluster.nodeNetwork,
      cluster.podSubnet,
      cluster.serviceSubnet,
      '.svc',
      `.${cluster.dnsDomain}`,
      ...proxy.except,
    ],
  };
}

/** Tells whether they are others than before. */
export const digestOf = (authorities: string | undefined): string | undefined =>
  authorities === undefined ? undefined : createHash('sha256').update(authorities).digest('hex');
