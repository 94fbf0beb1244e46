import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { parse } from 'yaml';
import { z } from 'zod';
import { keyPath, knownHostsOf, users, vm, vmNetwork, vmTime } from '../layout.ts';
import { overrides } from '../overrides.ts';
import { variant } from './variant.ts';

/** The virtual machine as a cluster of one. What containers may not be asked for is as on machines: the kernel settings of the example. */
const example = z
  .looseObject({
    sysctl: z.record(z.string(), z.union([z.string(), z.number()])),
    kernelModules: z.array(z.string()).default([]),
  })
  .parse(parse(readFileSync(resolve(import.meta.dirname, '../../../group_vars/all.yaml'), 'utf8')));

const lab = variant({});

/** One processor, and a clock that nobody else's agrees with: it serves the time by itself. */
const ownTime = {
  preflight: { minimum: { cpus: 1 }, clockSkew: 1e6 },
  chrony: { ...overrides.chrony, allow: [vmNetwork.subnet] },
  kubeadm: { ignorePreflightErrors: ['NumCPU'] },
};
const kubeadm = { ignorePreflightErrors: [], kubeProxy: { mode: 'ipvs' }, taintControlPlanes: false };
const { kubeadm: ignoring, ...others } = vmTime() === 'own' ? ownTime : { kubeadm: {} };

export const inventory = {
  ...lab,
  hosts: {
    [vm.name]: {
      address: vm.address,
      // Where its processor is emulated; elsewhere nothing is waited for that long.
      patience: 10,
      ssh: { host: '127.0.0.1', port: vm.port, user: users.root, identity: keyPath, knownHosts: knownHostsOf(vm.name) },
      vars: {
        ...lab.hosts['mn01']?.vars,
        cluster: { nodeNetwork: vmNetwork.subnet, endpoint: { vip: vmNetwork.vip } },
        sysctl: example.sysctl,
        kernelModules: [...example.kernelModules, 'ip_vs', 'ip_vs_rr', 'ipip'],
        containerd: { ...overrides.containerd, restrictOomScoreAdj: false },
        kubeadm: { ...kubeadm, ...ignoring },
        ...others,
      },
    },
  },
  groups: { controlPlane: [vm.name], workers: [] },
};
