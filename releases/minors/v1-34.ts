import type { Minor } from '../types.ts';

export const v1_34: Minor = {
  endOfLife: '2026-10-27',
  set: {
    kubernetes: '1.34.11',
    containerd: '2.0.11',
    runc: '1.3.6',
    cniPlugins: '1.9.1',
    crictl: '1.34.0',
    nerdctl: '2.0.5',
    buildkit: '0.31.2',
    calico: '3.31.7',
    etcd: '3.6.14',
    pause: '3.10.1',
  },
  containerd: ['1.6.39', '1.7.28', '2.0.6', '2.1.3'],
  etcd: { '1.34.0': '3.5.21', '1.34.2': '3.5.24' },
};
