import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { vi } from 'vitest';
import { firewalld, sysctl } from '../../../entries/roles.ts';
import { defineRole, file, secret, z } from '../../../lib/index.ts';
import { planRole } from '../../../lib/testing/plan.ts';
import { ensuring, type FaultCases, validate, writeFiles } from './case.ts';

function checkTypes(): void {
  vi.stubEnv('KONVERGE_TYPE_CHECK', undefined);
}

const clusterInventory = `import { defineInventory, groupVars } from 'konverge';
import { checkCluster, clusterVars } from 'konverge/cluster';
export const inventory = defineInventory({
  vars: groupVars('group_vars', clusterVars, checkCluster),
  hosts: { mn01: { address: '10.77.0.11' } },
  groups: { controlPlane: ['mn01'], workers: [] },
});`;

const validateCluster = (folder: string, yaml: string) =>
  validate(folder, {
    files: { 'hosts.ts': clusterInventory, 'group_vars/all.yaml': `versions: { kubernetes: 1.36.4 }\n${yaml}\n` },
  });

const web = defineRole({ name: 'web', vars: z.object({ port: z.int().default(80) }), run: async () => undefined });

export const cases: FaultCases = {
  'type-error'(folder) {
    checkTypes();
    return validate(folder, { files: { 'site.ts': "export const port: number = 'http';" } });
  },
  'types-not-checked'(folder) {
    checkTypes();
    return validate(folder, { files: { 'tsconfig.json': '{ "extends": "./missing.json" }' } });
  },
  'missing-main'(folder) {
    writeFiles(folder, { 'site.js': "import { playbook } from 'konverge';\nplaybook('site', () => []);" });
    return promisify(execFile)(process.execPath, ['site.js'], { cwd: folder });
  },
  'secret-as-text': () =>
    planRole(ensuring(() => [file('/etc/vars.json', { content: JSON.stringify({ a: secret('correct-horse') }) })])),
  'object-as-text': () => planRole(ensuring(() => [file('/etc/app.conf', { content: 'port=[object Object]' })])),
  'unknown-role-var': () => planRole(web.for(() => ({ port: 80, prot: 9000 }))),
  'role-used-twice': (folder) => validate(folder, { steps: [sysctl(), sysctl({ settings: { 'vm.swappiness': 1 } })] }),

  'ambiguous-var': (folder) => validate(folder, { files: { 'group_vars/all.yaml': 'motd: "{{ domain }}"\n' } }),

  'firewall-mode': () => planRole(firewalld({ extra: ['443/tcp'] })),
  'eviction-defaults': (folder) =>
    validateCluster(folder, 'kubeadm: { kubelet: { evictionHard: { memory.available: 500Mi } } }'),
  'issuer-with-comma': (folder) =>
    validateCluster(
      folder,
      'kubeadm: { apiServerExtraArgs: { service-account-issuer: "https://a.test,https://b.test" } }',
    ),
};
