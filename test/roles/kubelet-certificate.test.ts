import { createPrivateKey, X509Certificate } from 'node:crypto';
import { readFile, readlink } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { sh } from '../../lib/index.ts';
import { locallySignedCertificate } from '../../roles/kubelet-certificate/sign-locally.ts';
import { localWriter, noPriorChanges, runOn, shells } from '../support/resource-harness.ts';
import { createFileTree, rebaseScript, stubCommands } from '../support/stub-commands.ts';

const authority = sh`openssl req -x509 -newkey rsa:2048 -nodes -keyout ca.key -out ca.crt -subj /CN=kubernetes -days 30 2>/dev/null`;
const conf = 'users:\n- user:\n    client-certificate-data: b2xk\n    client-key-data: b2xk\n';

test.each(shells)(
  'a control plane whose kubelet was off for too long gives it a certificate itself (%s)',
  async (shell) => {
    const root = await createFileTree({ 'etc/kubernetes/pki/sa.pub': '', 'etc/kubernetes/kubelet.conf': conf });
    const pki = join(root, 'etc/kubernetes/pki');
    await runOn(shell, sh`cd ${pki} && ${authority}`);
    const surroundings = { path: [await stubCommands({ systemctl: `echo "$*" >>${root}/said`, curl: 'printf ok' })] };
    const resource = locallySignedCertificate('mn01');
    const state = async () =>
      resource.probe.parse((await runOn(shell, rebaseScript(root, resource.probe.script), surroundings)).stdout);
    expect(resource.diff(await state(), noPriorChanges)).toMatchObject([{ from: 'none', to: 'new' }]);

    const writer = localWriter(shell, surroundings);
    await resource.apply(
      { ...writer, run: (script, options) => writer.run(rebaseScript(root, script), options) },
      await state(),
      noPriorChanges,
    );
    const seen = await state();
    expect(resource.diff(seen, noPriorChanges)).toEqual([]);
    expect(seen.followed).toBe(true);
    const current = join(root, 'var/lib/kubelet/pki/kubelet-client-current.pem');
    expect(await readlink(current)).toMatch(/kubelet-client-\d{4}(-\d\d){5}\.pem$/);
    const pem = await readFile(current, 'utf8');
    const made = new X509Certificate(pem);
    const ca = new X509Certificate(await readFile(join(pki, 'ca.crt')));
    expect([made.subject, made.verify(ca.publicKey), made.keyUsage]).toEqual([
      'O=system:nodes\nCN=system:node:mn01',
      true,
      ['1.3.6.1.5.5.7.3.2'],
    ]);
    expect(made.checkPrivateKey(createPrivateKey(pem))).toBe(true);
    expect(await readFile(join(root, 'said'), 'utf8')).toBe('restart kubelet\n');
  },
);
