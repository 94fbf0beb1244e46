import { readFile } from 'node:fs/promises';
import { describe, expect, test } from 'vitest';
import { joinScript } from '../../../roles/kubeadm-join/join-script.ts';
import { clusterSettings } from '../../support/cluster-settings.ts';
import { runOn, shells } from '../../support/resource-harness.ts';
import { createFileTree, rebaseScript, stubCommands } from '../../support/stub-commands.ts';

describe.each(shells)('%s', (shell) => {
  /** The stub of kubeadm joins until the stub of curl has been called `polls` times, or the kubelet has restarted. */
  async function join({ readyAfter = 2, polls = 1000, hasCertificate = false, exitCode = 0 }) {
    const certificate = { 'var/lib/kubelet/pki/kubelet-client-current.pem': '' };
    const root = await createFileTree({ calls: '', polls: '', ...(hasCertificate && certificate) });
    const countPolls = `$(wc -l <${root}/polls)`;
    const stubs = await stubCommands({
      kubeadm: `[ "$1" = join ] || exit 0
until [ -s ${root}/calls ] || [ ${countPolls} -ge ${polls} ]; do sleep 0.05; done
exit ${exitCode}`,
      curl: `echo >>${root}/polls; [ ${countPolls} -ge ${readyAfter} ]`,
      systemctl: `echo "$* after ${countPolls} polls" >>${root}/calls`,
    });
    const script = rebaseScript(root, joinScript(clusterSettings(), { address: '127.0.0.1', port: 1 }));
    const { code } = await runOn(shell, script, { path: [stubs] }, '');
    return { code, calls: await readFile(`${root}/calls`, 'utf8') };
  }

  test('a kubelet without a certificate restarts once its API server is ready', async () => {
    expect(await join({})).toEqual({ code: 0, calls: 'restart kubelet after 2 polls\n' });
  });

  test('a kubelet with a certificate keeps running', async () => {
    expect(await join({ hasCertificate: true, readyAfter: 0, polls: 0 })).toEqual({ code: 0, calls: '' });
  });

  test('a join fails with the exit code of kubeadm if the API server is never ready', async () => {
    expect(await join({ readyAfter: 1000, polls: 2, exitCode: 3 })).toEqual({ code: 3, calls: '' });
  });
});
