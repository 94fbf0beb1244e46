/* evidence
needs: own hosts
keepsDefaultCluster: true
releaseBinaries: [buildkit, nerdctl]
covers: [roles/buildkit, roles/nerdctl]
proves:
  Building an image on a node with nerdctl and BuildKit: cluster with real programs
*/

import { beforeAll, describe, expect, it } from 'vitest';
import { expectConverged, kubectlIn, resetHosts, run } from '../e2e/cluster.ts';
import { ssh } from '../e2e/site.ts';
import { busyboxImage } from '../lab/layout.ts';
import { suppliedVersions } from '../lab/programs.ts';
import type { Shape } from '../lab/shape.ts';

// Follows "Building an image" in roles/buildkit/README.md. The registry of the base image has no TLS.

const host = 'xn05';
const machine: Shape = {
  controlPlane: [host],
  // The machine's kernel may lack IPIP.
  vars: { buildkit: { enabled: true }, calico: { encapsulation: 'vxlan' } },
};
const kubectl = (...args: readonly string[]): string => kubectlIn(machine, args);
const isSupplied = ['nerdctl', 'buildkit'].every((name) => suppliedVersions(name).length > 0);

const dockerfile = `FROM ${busyboxImage}
RUN echo "built by $(uname)" >/greeting
ENTRYPOINT ["cat", "/greeting"]
`;

describe.runIf(isSupplied)('[needs nerdctl and BuildKit in KONVERGE_LAB_PROGRAMS]', () => {
  beforeAll(() => {
    resetHosts(machine);
    run(machine, 'site');
  });

  it("nerdctl builds an image into the kubelet's namespace", () => {
    ssh(host, 'mkdir hello && cat >hello/Dockerfile', dockerfile);
    ssh(host, 'cd hello && nerdctl build -t hello:1 .');
    expect(ssh(host, 'ctr -n k8s.io images ls -q').split('\n')).toContain('docker.io/library/hello:1');
  });

  it('a pod runs the image', () => {
    const overrides = `--overrides=${JSON.stringify({ spec: { nodeName: host } })}`;
    kubectl('run', 'hello', '--image=hello:1', '--image-pull-policy=Never', '--restart=Never', overrides);
    kubectl('wait', '--for=jsonpath={.status.phase}=Succeeded', '--timeout=180s', 'pod/hello');
    expect(kubectl('logs', 'hello')).toBe('built by Linux');
  });

  it('nerdctl pulls from the same registry', () => {
    ssh(host, `nerdctl pull --quiet ${busyboxImage}`);
    expect(ssh(host, 'ctr -n k8s.io images ls -q').split('\n')).toContain(busyboxImage);
  });

  it('a second run changes nothing', () => expectConverged(machine));
});
