import type { Minor } from '../types.ts';

export const v1_36: Minor = {
  endOfLife: '2027-06-28',
  set: {
    kubernetes: '1.36.4',
    containerd: '2.3.4',
    runc: '1.4.3',
    cniPlugins: '1.9.1',
    crictl: '1.36.0',
    nerdctl: '2.3.5',
    buildkit: '0.31.2',
    calico: '3.32.1',
    etcd: '3.6.14',
    pause: '3.10.2',
  },
  containerd: ['2.2.0', '2.3.0'],
  etcd: { '1.36.0': '3.5.24' },
};
