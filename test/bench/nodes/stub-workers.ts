// Stubs of workers that join or are upgraded. What they ask of the control-plane node runs in its shell, and is recorded.

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileExistsProbe } from '../../../kube/api/record.ts';
import { kubeletConf } from '../../../kube/paths.ts';
import type { Session } from '../../../lib/connection/index.ts';
import type { CommandResult } from '../../../lib/resources/contract.ts';
import { type Script, sh } from '../../../lib/script/sh.ts';
import { answerBeforeChanges, kubeadmStateOutput } from '../../support/kubernetes-hosts.ts';
import { probeName } from '../../support/named-probes.ts';
import { nextVersion } from './objects.ts';
import { createStubSession } from './stub-hosts.ts';

/** The round trips to the control-plane node. */
export const calls: { readonly text: string; readonly bytes: number }[] = [];

/** The node has neither kubeadm nor the certificate of a kubelet. */
function withStubs(script: Script): Script {
  if (probeName(script.text) === 'api-state') return sh`echo ${kubeadmStateOutput.controlPlane}`;
  return script.text.includes('kubeadm token create') ? sh`echo abcdef.0123456789abcdef` : script;
}

/** A file in `restartsDir` makes a kubelet report its new version. It follows the first check, so each worker has to wait. */
export const createControlPlaneSession = (host: string, shell: Session, restartsDir: string): Session => ({
  ...createStubSession(host, shell),
  async run(scripts, options) {
    const results = await shell.run(scripts.map(withStubs), options);
    const bytes = results.reduce((sum, { stdout }) => sum + stdout.length, 0);
    calls.push({ text: scripts.map(({ text }) => text).join('\n'), bytes });
    const awaited = /node=\$\(k get node '?([\w-]+)'? -o/.exec(scripts[0]?.text ?? '')?.[1];
    if (awaited !== undefined) writeFileSync(join(restartsDir, awaited), '');
    return results;
  },
});

const answer = answerBeforeChanges({
  'kubeadm-state': kubeadmStateOutput.bare,
  'node-versions': 'containerd containerd v1.7.0\nrunc version 1.1.0\n',
  'static-pods': '',
  platform: '',
});

const packages = ['kubeadm', 'kubelet', 'kubectl'].map((name) => `${name}\t${nextVersion}-1.1\tinstalled\thold`);
const packageOutput = ['apt', ...packages, '# dnf.conf', ''].join('\n');
const toResult = (text = ''): CommandResult => ({ code: 0, stdout: Buffer.from(text), stderr: Buffer.alloc(0), ms: 0 });

/** Stands for all work on a drained worker. */
const upgradeMs = 5000;

export const createWorkerSession = (host: string, shell: Session): Session => ({
  ...createStubSession(host, shell),
  async run(scripts, options) {
    if (scripts[0]?.text.includes('daemon-reload && systemctl restart kubelet')) {
      await sleep(upgradeMs);
    }
    return scripts.map(({ text }, i) => {
      if (i === 0 && options?.repeatable !== true) return toResult();
      if (text === fileExistsProbe(kubeletConf).script.text) return toResult('yes\n');
      return toResult(text.includes('dpkg-query') ? packageOutput : answer(host, text));
    });
  },
});
