import type { TestProject } from 'vitest/node';
import { tierOf } from '../../scripts/test-tiers.ts';
import { installAnsible } from './ansible.ts';
import { installClusterPrograms } from './api-server.ts';

/**
 * Installs Helm, Kubernetes and Ansible before any test starts, if a file of this run needs servers. It takes minutes,
 * and two workers must not do it at once.
 */
export async function setup({ vitest }: TestProject): Promise<void> {
  if (!vitest.state.getPaths().some((file) => tierOf(file) === 'servers')) return;
  await installClusterPrograms();
  installAnsible();
}
