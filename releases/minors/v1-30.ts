import type { Minor } from '../types.ts';

export const v1_30: Minor = {
  endOfLife: '2025-07-15',
  set: {
    kubernetes: '1.30.14',
    containerd: '1.7.34',
    runc: '1.3.6',
    cniPlugins: '1.5.1',
    crictl: '1.30.1',
    nerdctl: '1.7.7',
    buildkit: '0.31.2',
    calico: '3.29.7',
    etcd: '3.5.33',
    pause: '3.9',
  },
  containerd: ['1.6.28', '1.7.13', '2.0.0', '2.1.0'],
  etcd: { '1.30.0': '3.4.13' },
};
