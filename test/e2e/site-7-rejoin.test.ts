import { describe, expect, it } from 'vitest';
import { busyboxImage } from '../lab/layout.ts';
import { kubectl, nodes, remove, until } from './leaving.ts';
import { on, site } from './site.ts';

describe('a worker leaves and comes back', () => {
  it('remove.ts takes it out, and nothing of the cluster is left on it', () => {
    const run = remove(['wn02']);
    expect(run.failures).toEqual([]);
    expect(run.code).toBe(0);
    expect(nodes()).toEqual(['mn01', 'mn02', 'mn03', 'wn01']);
    expect(on('wn02', 'ls /etc/kubernetes/*.conf /var/lib/kubelet/config.yaml 2>/dev/null || true')).toBe('');
    expect(on('wn02', 'systemctl is-active kubelet || true')).toBe('inactive');
  });

  it('without the mark site.ts makes it a worker again', () => {
    const run = site();
    expect(run.failures).toEqual([]);
    expect(run.code).toBe(0);
    expect(nodes()).toEqual(['mn01', 'mn02', 'mn03', 'wn01', 'wn02']);
  });

  it('its pods are reached from other hosts', async () => {
    const spec = JSON.stringify({ spec: { nodeName: 'wn02' } });
    kubectl(`run listener --image=${busyboxImage} --overrides='${spec}' --command -- httpd -f -p 8080 -h /etc`);
    await until('a pod of wn02 answers mn01', 60, () => {
      const address = kubectl("get pod listener -o 'jsonpath={.status.podIP}'");
      return on('mn01', `curl -s --max-time 2 http://${address}:8080/hostname`) === 'listener';
    });
    expect(kubectl("get pod listener -o 'jsonpath={.spec.nodeName}'")).toBe('wn02');
    kubectl('delete pod listener --now');
  });
});
