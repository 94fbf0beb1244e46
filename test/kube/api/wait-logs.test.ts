import { expect, test } from 'vitest';
import { waitForApiServer, waitForEtcdMember } from '../../../kube/api/waits.ts';
import { type Resource, sh, type Writer } from '../../../lib/index.ts';
import { host } from '../../../lib/testing/hosts.ts';
import { localWriter, noPriorChanges, type Shell, shells } from '../../support/resource-harness.ts';
import { createFileTree, rebaseScript, stubCommands } from '../../support/stub-commands.ts';

/** Returns what the timeout of a wait says. The wait itself, systemctl, journalctl and pgrep are stubs. */
async function timeOut(shell: Shell, wait: Resource<unknown>, files: Readonly<Record<string, string>>) {
  const root = await createFileTree(files);
  const stubs = await stubCommands({
    pgrep: 'exit 1',
    systemctl: 'echo failed',
    journalctl: `case $2 in kubelet) printf 'E0101 no such image\\nI0101 retrying\\n' ;; *) echo 'disk full' ;; esac`,
  });
  const local = localWriter(shell, { path: [stubs] });
  const run: Writer['run'] = (script, options) => {
    if (options?.what?.startsWith('wait for')) return local.run(sh`echo last output >&2; exit 64`, options);
    const { text } = rebaseScript(root, script);
    return local.run({ ...script, text: text.replaceAll('/var/log', `${root}/var/log`) }, options);
  };
  const error = await wait.apply({ ...local, run }, { satisfied: false }, noPriorChanges).catch((thrown) => thrown);
  expect(error).toMatchObject({ code: 'TimedOut' });
  return error.details.said.split('\n');
}

test.each(shells)("a timeout of the API server has its last log line and the kubelet's state (%s)", async (shell) => {
  const files = {
    'etc/kubernetes/manifests/kube-apiserver.yaml': '',
    'var/log/pods/kube-system_kube-apiserver-cp_1/kube-apiserver/0.log': 'time stderr F unknown flag: --a\n',
  };
  expect(await timeOut(shell, waitForApiServer('cp', { address: '127.0.0.1', port: 1 }), files)).toEqual([
    'last output',
    'kube-apiserver is down or restarting. Its last log lines:',
    'unknown flag: --a',
    'kubelet: failed',
    'E0101 no such image',
  ]);
});

test.each(shells)('a timeout of an external etcd has the state and the log of its unit (%s)', async (shell) => {
  expect(await timeOut(shell, waitForEtcdMember(host('cp', '127.0.0.1'), sh``, 'log'), {})).toEqual([
    'last output',
    'etcd.service: failed. Its last log lines:',
    'disk full',
  ]);
});
