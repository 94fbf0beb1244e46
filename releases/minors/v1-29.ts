import type { Minor } from '../types.ts';

export const v1_29: Minor = {
  endOfLife: '2025-02-28',
  set: {
    kubernetes: '1.29.15',
    containerd: '1.7.34',
    runc: '1.3.6',
    cniPlugins: '1.5.1',
    crictl: '1.29.0',
    nerdctl: '1.7.7',
    buildkit: '0.31.2',
    calico: '3.29.7',
    etcd: '3.5.33',
    pause: '3.9',
  },
  containerd: ['1.6.27', '1.7.11'],
  etcd: { '1.29.0': '3.4.13' },
};
