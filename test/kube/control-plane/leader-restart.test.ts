import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { hostname } from 'node:os';
import { describe, expect, onTestFinished, test } from 'vitest';
import { restartStaticPods, withLeaderRestart } from '../../../kube/control-plane/static-pod-lifecycle.ts';
import { sh } from '../../../lib/index.ts';
import { collectScripts } from '../../support/collect-scripts.ts';
import { runOn, shells, tempDir } from '../../support/resource-harness.ts';
import { stubCommands } from '../../support/stub-commands.ts';

const api = { address: '127.0.0.1', port: 6443 };

describe.each(shells)('%s', (shell) => {
  /** A shell stands for the controller manager. The stubs of pgrep and curl report a new, healthy one after its exit. */
  async function restart({ holder = hostname(), code = 0, exitsByItself = false, flag = '--leader-elect=true' }) {
    const folder = await tempDir();
    const manager = spawn('sh', ['-c', 'echo started; read -r _', flag]);
    const exited = once(manager, 'exit');
    onTestFinished(() => void manager.kill('SIGKILL'));
    // Until then, /proc may not have its arguments.
    await once(manager.stdout, 'data');

    const lease = JSON.stringify({ spec: { holderIdentity: `${holder}_1234` } });
    const stubs = await stubCommands({
      pgrep: `if [ -d /proc/${manager.pid} ] && [ ! -e ${folder}/exited ]; then echo ${manager.pid}; else echo 0; fi`,
      curl: `case $* in *10257/healthz) touch ${folder}/checked ;; *) exit 7 ;; esac`,
      kubectl: `echo '${lease}'`,
    });
    const script = withLeaderRestart(sh`${exitsByItself ? sh`touch ${folder}/exited` : sh`:`}; exit ${code}`, api);
    collectScripts([script]);
    const result = await runOn(shell, script, { path: [stubs] });

    manager.kill('SIGKILL');
    const [, signal] = await exited;
    return { code: result.code, isRestarted: signal === 'SIGTERM', isAwaited: existsSync(`${folder}/checked`) };
  }

  test.each<[string, Parameters<typeof restart>[0], boolean]>([
    ['has remained the leader', {}, true],
    ['has remained the leader through a rollback', { code: 1 }, true],
    ['runs without leader election', { holder: '', flag: '--leader-elect=false' }, true],
    ['is not the leader', { holder: `${hostname()}2` }, false],
    ['has restarted by itself', { exitsByItself: true }, false],
  ])('after a restart of the API server, a controller manager that %s', async (_, state, isRestarted) => {
    expect(await restart(state)).toEqual({ code: state.code ?? 0, isRestarted, isAwaited: isRestarted });
  });
});

test.each([
  [['kube-apiserver'], true],
  [['etcd', 'kube-apiserver'], true],
  [['kube-apiserver', 'kube-controller-manager'], false],
  [['kube-scheduler'], false],
] as const)('a restart of %j checks for the leader: %s', (pods, expected) => {
  expect(restartStaticPods(pods, api).text.includes('holderIdentity')).toBe(expected);
});
