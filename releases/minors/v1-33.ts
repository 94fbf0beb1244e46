import type { Minor } from '../types.ts';

export const v1_33: Minor = {
  endOfLife: '2026-06-28',
  set: {
    kubernetes: '1.33.13',
    containerd: '2.0.11',
    runc: '1.3.6',
    cniPlugins: '1.9.1',
    crictl: '1.33.0',
    nerdctl: '2.0.5',
    buildkit: '0.31.2',
    calico: '3.31.7',
    etcd: '3.5.33',
    pause: '3.10',
  },
  containerd: ['1.6.36', '1.7.24', '2.0.4', '2.1.0'],
  etcd: { '1.33.0': '3.5.11', '1.33.6': '3.5.21' },
};
