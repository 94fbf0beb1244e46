import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { rolesWithoutRollback, rolesWithRollback } from '../support/restarting-roles.ts';

const root = join(import.meta.dirname, '../..');

/** The role kubelet-config has its code in kube/kubelet. */
function readSource(role: string): string {
  const folders = [`roles/${role}`, ...(role === 'kubelet-config' ? ['kube/kubelet'] : [])];
  return folders
    .flatMap((folder) =>
      readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' }).map((name) => `${folder}/${name}`),
    )
    .filter((path) => /\.(ts|sh)$/.test(path))
    .map((path) => readFileSync(join(root, path), 'utf8'))
    .join('\n');
}

const rolesThatMatch = (pattern: RegExp) =>
  readdirSync(join(root, 'roles'))
    .filter((name) => !name.includes('.') && pattern.test(readSource(name)))
    .toSorted();

test('each role that restarts a service has a tested rollback, or a reason for having none', () => {
  expect(rolesThatMatch(/\b(restartOn|reloadOn)\b|systemctl (try-)?(restart|reload)/)).toEqual(
    [...rolesWithRollback, ...Object.keys(rolesWithoutRollback)].toSorted(),
  );
  expect(rolesThatMatch(/\bwithRollback\(/)).toEqual(rolesWithRollback.toSorted());
});
