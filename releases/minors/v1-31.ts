import type { Minor } from '../types.ts';

export const v1_31: Minor = {
  endOfLife: '2025-11-11',
  set: {
    kubernetes: '1.31.14',
    containerd: '1.7.34',
    runc: '1.3.6',
    cniPlugins: '1.5.1',
    crictl: '1.31.1',
    nerdctl: '1.7.7',
    buildkit: '0.31.2',
    calico: '3.30.7',
    etcd: '3.5.33',
    pause: '3.10',
  },
  containerd: ['1.6.34', '1.7.20', '2.0.0', '2.1.0'],
  etcd: { '1.31.0': '3.5.11', '1.31.14': '3.5.24' },
};
