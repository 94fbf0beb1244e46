/* evidence
needs: own hosts
keepsDefaultCluster: true
covers: [kube/downloads, playbooks/upgrade.ts]
proves:
  Installation and upgrade from a mirror that fails, lacks a file or stops: cluster with stubs
  A registry with the paths of registry.k8s.io: cluster with stubs
*/

import { randomInt } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import { expectConverged, expectVersion, kubectlIn, nodeStates, resetHosts, run, useShape } from '../e2e/cluster.ts';
import { playbook, playbookArgs, ssh } from '../e2e/site.ts';
import { kubernetes, mirror } from '../lab/layout.ts';
import { mirroredVersions } from '../lab/releases.ts';
import { addressIn, hostsOf, type Shape } from '../lab/shape.ts';
import { atText, killAt } from './kill-playbook.ts';
import { startUnreliableMirror } from './unreliable-mirror/index.ts';

const shape: Shape = { controlPlane: ['xn01'], workers: ['xn02'] };
const clients = hostsOf(shape).map((name) => addressIn(shape, name));
const seed = Number(process.env['KONVERGE_SEED'] ?? randomInt(2 ** 31));
const [oldContainerd, newContainerd] = mirroredVersions('containerd').slice(-2);
const layout = ['-e', 'mirror.imageLayout=upstream'];
const oldVersions = { versions: { kubernetes: kubernetes.previousMinor, containerd: oldContainerd } };

function countFaults(requests: readonly string[]): number {
  const faults = requests.filter((line) => !/^(forwarded|missing) /.test(line));
  process.stdout.write(`the mirror failed ${faults.length} of ${requests.length} requests\n`);
  return faults.length;
}

const cordonEvents = (): string =>
  kubectlIn(shape, ['get', 'events', '--field-selector', 'reason=NodeNotSchedulable', '-o', 'name']);

describe(`a mirror that fails a fifth of its answers (KONVERGE_SEED=${seed})`, { timeout: 20 * 60_000 }, () => {
  it("site builds a cluster from a registry with upstream's paths", async () => {
    resetHosts(shape);
    const source = await startUnreliableMirror({ clients, seed });
    run(shape, 'site', ...layout, '-e', JSON.stringify(oldVersions));
    expectVersion(shape, kubernetes.previousMinor);
    expect(kubectlIn(shape, ['-n', 'kube-system', 'get', 'deployment', 'coredns', '-o', 'wide'])).toMatch(
      new RegExp(` 2/2 .* ${mirror.registry}/coredns/coredns:v`),
    );
    expect(countFaults(source.requests())).toBeGreaterThan(10);
  });

  it.for([
    { name: `containerd-${newContainerd}`, missing: /\/containerd-.*\.tar\.gz/ },
    { name: 'kubelet', missing: /\/kubelet_.*\.deb/ },
  ])('upgrade stops before any cordon if the file of $name is missing', async ({ name, missing }) => {
    await startUnreliableMirror({ clients, seed, missing });
    const { code, failures, resources } = playbook('playbooks/upgrade.ts', ...useShape(shape), ...layout);
    expect(code).toBe(2);
    expect(JSON.stringify(failures)).toMatch(new RegExp(`(?=.*${name}).*404`));
    expect(resources.filter(({ role }) => role === 'node-drained')).toEqual([]);
    expect(cordonEvents()).toBe('');
    expectVersion(shape, kubernetes.previousMinor);
  });

  it('upgrade completes although the mirror stops at the first cordon', async () => {
    const source = await startUnreliableMirror({ clients, seed });
    const events: unknown[] = [];
    const isDrain = atText('"role":"node-drained"');
    function stopMirrorAtDrain(event: unknown): undefined {
      events.push(event);
      if (isDrain(event) !== undefined) source.stop();
    }
    const args = playbookArgs('playbooks/upgrade.ts', [...useShape(shape), ...layout]);
    expect((await killAt(stopMirrorAtDrain, args)).failures).toEqual([]);
    expect(events.at(-1)).toMatchObject({ type: 'run-end', exitCode: 0 });
    expect(() => ssh('xn02', `curl -s ${mirror.url}`)).toThrow('exit 7');
    expect(countFaults(source.requests())).toBeGreaterThan(0);
    expect(cordonEvents()).not.toBe('');
    expectVersion(shape, kubernetes.default);
    expect(nodeStates(shape)).toEqual(['xn01 Ready', 'xn02 Ready']);
    for (const host of hostsOf(shape)) expect(ssh(host, 'crictl version')).toContain(newContainerd);
    expectConverged(shape, ...layout);
  });
});
