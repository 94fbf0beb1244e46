import { installAnsible } from './ansible.ts';
import { installClusterPrograms } from './api-server.ts';

/** Installs Helm, Kubernetes and Ansible before any test starts. It takes minutes, and two workers must not do it at once. */
export async function setup(): Promise<void> {
  await installClusterPrograms();
  installAnsible();
}
