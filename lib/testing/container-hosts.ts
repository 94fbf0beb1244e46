import { createHostPool } from '../engine/host-pool.ts';
import type { ContainerSettings, HostView } from '../inventory/types.ts';
import { type TestHosts, testHosts } from './test-hosts.ts';

export interface ContainerHostsOptions extends Omit<ContainerSettings, 'name'> {
  /** The name of each host is that of a running container. */
  readonly hosts: readonly HostView[];
}

/**
 * Creates test hosts from running containers. Each run opens new connections, as a playbook does.
 *
 * ```ts
 * const containers = containerHosts({ engine: 'podman', hosts: [host('web', '127.0.0.1')] });
 * const { appliedChanges } = await containers.run(nginx(), 'web');
 * ```
 */
export function containerHosts({ hosts, ...settings }: ContainerHostsOptions): TestHosts {
  const containers = hosts.map((host) => ({
    ...host,
    ssh: {},
    become: { method: 'auto' as const },
    local: false,
    container: { ...settings, name: host.name },
  }));
  return testHosts(hosts, (step, check) => {
    const pool = createHostPool(containers, { check });
    return { step, open: ({ name }) => pool.open(name), close: () => pool.close() };
  });
}
