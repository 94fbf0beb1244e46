import { badInput, type HostSet, type HostView, hostSet } from '../../lib/index.ts';
import type { ClusterVars } from '../schema/index.ts';
import { getBundleUrl } from './mirrors.ts';

type Host = HostView<ClusterVars>;

/** Where a host has the bundle that it serves. */
export const bundleFolder = '/srv/bundle';

/** Its packages come from its own disk: it has them before anything is served. */
export const bundledArchives = {
  debian: `file:${bundleFolder}/debian`,
  debianSecurity: `file:${bundleFolder}/debian-security`,
};

/** Whether the bundle that hosts with these vars ask is served by this very host. */
export function servesBundle({ name, address, vars }: Pick<Host, 'name' | 'address' | 'vars'>): boolean {
  const bundle = getBundleUrl(vars);
  return bundle !== undefined && [name, address].includes(new URL(bundle).hostname);
}

/** @throws BadInput when the vars name no host of the inventory as the one that serves the bundle */
export function bundleHosts({ hosts }: HostSet<ClusterVars>): HostSet<ClusterVars> {
  const found = hosts.filter(servesBundle);
  if (found.length > 0) return hostSet(found);
  const [example] = hosts;
  throw badInput('no host of the inventory serves a bundle', {
    fix: `write its address into group_vars/all.yaml, such as  mirror: http://${example?.address}:${defaultBundlePort}`,
  });
}

export const defaultBundlePort = 5080;

/** The port of an address; HTTP's own where it names none. */
export const bundlePort = ({ vars }: Pick<Host, 'vars'>): number =>
  Number(new URL(getBundleUrl(vars) ?? `http://bundle:${defaultBundlePort}`).port || 80);
