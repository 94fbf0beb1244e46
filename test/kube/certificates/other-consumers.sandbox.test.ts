import { expect, onTestFinished, test } from 'vitest';
import { fakeFacts, host, realHosts } from '../../../entries/testing.ts';
import { restartOtherConsumers } from '../../../kube/certificates/other-consumers.ts';
import { sh, tasks } from '../../../lib/index.ts';
import { runOn, sessionOn, shells } from '../../support/resource-harness.ts';
import { sandbox } from '../../support/sandbox.ts';

const pod = (name: string, path: string, spec = {}) => ({
  kind: 'Pod',
  metadata: { name, namespace: 'kube-system' },
  spec: { volumes: [{ emptyDir: {} }, { hostPath: { path } }], ...spec },
});

const manifests = {
  'kube-vip.yml': pod('kube-vip', '/etc/kubernetes/admin.conf'),
  'all files': pod('all', '/etc/kubernetes/'),
  'once.yaml': pod('once', '/etc/kubernetes/admin.conf', { restartPolicy: 'Never' }),
  'current.yaml': pod('current', '/etc/kubernetes/pki'),
  'exporter.yaml': pod('exporter', '/'),
  '.hidden.yaml': pod('hidden', '/etc/kubernetes/admin.conf'),
  'kube-scheduler.yaml': pod('kube-scheduler', '/etc/kubernetes/admin.conf'),
  'notes.txt': 'no pod',
};

/** A stub of crictl and the kubelet. Each pod has one container from 2020, which is replaced as soon as it is stopped. */
const crictl = `for word; do case $word in io.kubernetes.pod.name=*) id=\${word#*=} ;; esac; done
case $* in
  *' stop '*) date +%s%N >"$MEMORY/$word" ;;
  *' -q') echo "$id" ;;
  *) printf '{"containers":[{"id":"%s","createdAt":"%s"}]}' "$id" "$(cat "$MEMORY/$id" 2>/dev/null || echo 1600000000000000000)" ;;
esac`;

test.each(shells)(
  'static pods that are older than the credentials that they mount restart once (%s)',
  async (shell) => {
    const box = await sandbox();
    onTestFinished(box.end);
    await box.stub('crictl', crictl);
    const run = (script: ReturnType<typeof sh>) => runOn(shell, script, box.environment);
    await run(sh`mkdir -p /etc/kubernetes/manifests /etc/kubernetes/pki && cd /etc/kubernetes &&
touch -d 2021-01-01 admin.conf && touch -d 2019-01-01 pki/apiserver.crt`);
    for (const [name, content] of Object.entries(manifests))
      await run(sh`echo ${JSON.stringify(content)} >${`/etc/kubernetes/manifests/${name}`}`);
    const view = host('mn01', '10.0.0.1');
    const hosts = realHosts([view], async () => ({
      host: { ...view, ssh: {}, become: { method: 'none' }, local: false },
      session: sessionOn(shell, box.environment),
      facts: fakeFacts(view),
    }));
    async function restart(check: boolean, renewing: readonly string[] = []) {
      const step = tasks('restart', (context) => restartOtherConsumers(context, renewing));
      const { appliedChanges, notes } = await hosts.run(step, 'mn01', { check });
      return { pods: appliedChanges.map(({ name }) => name.split('/')[1]), notes };
    }

    const notes = [expect.stringContaining('restart the static pod kube-system/once yourself')];
    expect(await restart(true)).toEqual({ pods: ['all', 'kube-vip'], notes });
    expect(await restart(false)).toEqual({ pods: ['all', 'kube-vip'], notes });
    expect((await restart(false)).pods).toEqual([]);
    expect((await restart(true, ['/etc/kubernetes/pki/apiserver.crt'])).pods).toEqual(['all', 'current']);
    await box.stub('crictl', 'exit 127');
    expect((await restart(false)).notes).toHaveLength(4);
  },
);
