import { createPrivateKey, X509Certificate } from 'node:crypto';
import { readFile, readlink } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { sh } from '../../../lib/index.ts';
import { locallySignedCertificate, rotatedCertificateInUse } from '../../../roles/kubelet-certificate/bootstrap.ts';
import { localWriter, noPriorChanges, runOn, shells } from '../../support/resource-harness.ts';
import { createFileTree, rebaseScript, stubCommands } from '../../support/stub-commands.ts';

const createCa = sh`openssl req -x509 -newkey rsa:2048 -nodes -keyout ca.key -out ca.crt -subj /CN=kubernetes -days 30 2>/dev/null`;
const conf = 'users:\n- user:\n    client-certificate-data: b2xk\n    client-key-data: b2xk\n';

test.each(shells)('signs a new kubelet certificate with the local CA, in %s', async (shell) => {
  const root = await createFileTree({ 'etc/kubernetes/pki/sa.pub': '', 'etc/kubernetes/kubelet.conf': conf });
  const pki = join(root, 'etc/kubernetes/pki');
  await runOn(shell, sh`cd ${pki} && ${createCa}`);
  const environment = { path: [await stubCommands({ systemctl: `echo "$*" >>${root}/calls`, curl: 'printf ok' })] };
  const resource = locallySignedCertificate('mn01');
  const state = async () =>
    resource.probe.parse((await runOn(shell, rebaseScript(root, resource.probe.script), environment)).stdout);
  expect(resource.diff(await state(), noPriorChanges)).toMatchObject([{ from: 'missing', to: 'reissued' }]);

  const writer = localWriter(shell, environment);
  await resource.apply(
    { ...writer, run: (script, options) => writer.run(rebaseScript(root, script), options) },
    await state(),
    noPriorChanges,
  );
  const renewed = await state();
  expect(resource.diff(renewed, noPriorChanges)).toEqual([]);
  expect(renewed.embedsCertificate).toBe(false);
  const current = join(root, 'var/lib/kubelet/pki/kubelet-client-current.pem');
  expect(await readlink(current)).toMatch(/kubelet-client-\d{4}(-\d\d){5}\.pem$/);
  const pem = await readFile(current, 'utf8');
  const certificate = new X509Certificate(pem);
  const ca = new X509Certificate(await readFile(join(pki, 'ca.crt')));
  expect([certificate.subject, certificate.verify(ca.publicKey), certificate.keyUsage]).toEqual([
    'O=system:nodes\nCN=system:node:mn01',
    true,
    ['1.3.6.1.5.5.7.3.2'],
  ]);
  expect(certificate.checkPrivateKey(createPrivateKey(pem))).toBe(true);
  expect(await readFile(join(root, 'calls'), 'utf8')).toBe('restart kubelet\n');
});

test.each(shells)('points kubelet.conf to the rotated certificate, in %s', async (shell) => {
  const root = await createFileTree({ 'etc/kubernetes/kubelet.conf': conf });
  const resource = rotatedCertificateInUse;
  const state = async () =>
    resource.probe.parse((await runOn(shell, rebaseScript(root, resource.probe.script))).stdout);
  expect(resource.diff(await state(), noPriorChanges)).toHaveLength(1);

  const writer = localWriter(shell);
  await resource.apply(
    { ...writer, run: (script, options) => writer.run(rebaseScript(root, script), options) },
    await state(),
    noPriorChanges,
  );

  const current = join(root, 'var/lib/kubelet/pki/kubelet-client-current.pem');
  expect(await readFile(join(root, 'etc/kubernetes/kubelet.conf'), 'utf8')).toBe(
    `users:\n- user:\n    client-certificate: ${current}\n    client-key: ${current}\n`,
  );
  expect(resource.diff(await state(), noPriorChanges)).toEqual([]);
});
