import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { afterAll, expect, test } from 'vitest';
import { importCommand } from '../../commands/import-kubespray/command.ts';
import { varMappings } from '../../commands/import-kubespray/var-mappings.ts';
import { installIn } from '../support/install-package.ts';
import { callCommand } from '../support/loopback.ts';
import { assertProperty, hostileText } from './property.ts';

const folder = mkdtempSync(join(tmpdir(), 'konverge-fuzz-'));
installIn(folder);
afterAll(() => rmSync(folder, { recursive: true }));

const name = fc.constantFrom(
  ...varMappings.map(({ from }) => from),
  ...'ansible_host ansible_port ansible_user ansible_ssh_common_args ansible_become_pass ip constructor'.split(' '),
);
const value = fc.oneof(
  fc.constantFrom(
    '10.0.0.0/16',
    'v1.29.6',
    'true',
    '{{ kube_version }}',
    '{{ x | default("a") }}',
    '!vault |\n  $ANSIBLE_VAULT;1.1',
  ),
  fc.jsonValue({ maxDepth: 3 }).map((item) => JSON.stringify(item)),
  hostileText(4).map((text) => JSON.stringify(text)),
  hostileText(2),
);

test('any Kubespray vars are converted or rejected as bad input', async () => {
  const host = fc.tuple(name, hostileText(2));
  await assertProperty(
    [fc.array(fc.tuple(name, value), { maxLength: 12 }), fc.array(host, { maxLength: 3 })],
    async (vars, hostVars) => {
      const source = mkdtempSync(join(folder, 'kubespray-'));
      mkdirSync(join(source, 'group_vars'));
      writeFileSync(join(source, 'group_vars/all.yml'), vars.map(([key, text]) => `${key}: ${text}\n`).join(''));
      const assignments = hostVars.map(([key, text]) => `${key}=${text.replaceAll('\n', ' ')}`).join(' ');
      writeFileSync(
        join(source, 'inventory.ini'),
        `n1 ip=10.0.0.1 ${assignments}\nn2 ansible_host=10.0.0.2\n[kube_control_plane]\nn1\n[etcd]\nn1\n[kube_node]\nn2\n`,
      );
      const { code, stderr } = await callCommand(
        importCommand(['etcd']),
        [source, '--into', join(source, 'converted')],
        'import-kubespray.ts',
      );
      expect([code, stderr]).toEqual([expect.toSatisfy((item) => item === 0 || item === 3), expect.any(String)]);
    },
    30,
  );
});
