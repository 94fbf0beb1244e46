import type { Minor } from '../types.ts';

export const v1_35: Minor = {
  endOfLife: '2027-02-28',
  set: {
    kubernetes: '1.35.8',
    containerd: '2.2.7',
    runc: '1.3.6',
    cniPlugins: '1.9.1',
    crictl: '1.35.0',
    nerdctl: '2.2.2',
    buildkit: '0.31.2',
    calico: '3.31.7',
    etcd: '3.6.14',
    pause: '3.10.1',
  },
  containerd: ['1.7.28', '2.1.5', '2.2.0'],
  etcd: {},
};
