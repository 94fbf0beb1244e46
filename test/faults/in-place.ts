import { expect } from 'vitest';
import { run, useShape } from '../e2e/cluster.ts';
import type { SiteRun } from '../e2e/site.ts';
import { describeResource, lab, playbook, playbookArgs, resourceEvent, ssh } from '../e2e/site.ts';
import { changeAddress, stopHost } from '../lab/containers.ts';
import type { ContainerName } from '../lab/layout.ts';
import type { Shape } from '../lab/shape.ts';
import { addressIn } from '../lab/shape.ts';
import { killAt } from './kill-playbook.ts';

/** What the tests of rotate-ca and change-nodes share. */

export const confirmed = ['--yes', 'lab'];

/** Runs a playbook once for each pattern, and kills it after the first change that matches. The last run ends by itself. */
export async function runWithKills(
  shape: Shape,
  kills: readonly RegExp[],
  name: string,
  ...args: readonly string[]
): Promise<SiteRun> {
  for (const pattern of kills) {
    const matches = (event: unknown) => {
      const resource = resourceEvent.safeParse(event).data;
      return resource?.status === 'changed' && pattern.test(describeResource(resource)) ? pattern.source : undefined;
    };
    const all = playbookArgs(`playbooks/${name}.ts`, [...useShape(shape), ...confirmed, ...args]);
    expect(await killAt(matches, all)).toEqual({ killedAt: pattern.source, failures: [] });
  }
  return run(shape, name, ...confirmed, ...args);
}

/** Runs a playbook that must fail, and returns its output. */
export function refusalOf(shape: Shape, name: string, ...args: readonly string[]): string {
  const result = playbook(`playbooks/${name}.ts`, ...useShape(shape), ...args);
  expect(result.code).not.toBe(0);
  return result.stdout + result.stderr;
}

/** Powers off the shape's moved hosts, and starts them with their new addresses. */
export async function moveHosts(shape: Shape, names = shape.moved ?? []): Promise<void> {
  await Promise.all(names.map(stopHost));
  for (const name of names) await changeAddress(name, addressIn(shape, name));
  lab('start', ...names);
}

/** Returns the CAs of a node's admin.conf, and its certificate with the key. */
export function readAdmin(host: ContainerName) {
  const text = ssh(host, 'cat /etc/kubernetes/admin.conf');
  const [ca = '', certificate, key] = [...text.matchAll(/-data: (.*)/g)].map(([, data = '']) => atob(data));
  return { ca, client: `${certificate}${key}` };
}

/** Returns the HTTP status of a request to the host's own API server, with these arguments of curl. */
export const statusWith = (host: ContainerName, args: string, input: string): string =>
  ssh(host, `cat >/run/input; curl -sk -o /dev/null -w '%{http_code}' ${args} https://127.0.0.1:6443/api`, input);
