import type { Minor } from '../types.ts';

export const v1_32: Minor = {
  endOfLife: '2026-02-28',
  set: {
    kubernetes: '1.32.13',
    containerd: '2.0.11',
    runc: '1.3.6',
    cniPlugins: '1.5.1',
    crictl: '1.32.0',
    nerdctl: '2.0.5',
    buildkit: '0.31.2',
    calico: '3.31.7',
    etcd: '3.5.33',
    pause: '3.10',
  },
  containerd: ['1.6.36', '1.7.24', '2.0.1', '2.1.0'],
  etcd: { '1.32.0': '3.5.11', '1.32.10': '3.5.24' },
};
