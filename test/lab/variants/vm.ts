import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { parse } from 'yaml';
import { z } from 'zod';
import { keyPath, knownHostsFile, users, vm, vmNetwork, vmTime } from '../layout.ts';
import { overrides } from '../overrides.ts';
import { variant } from './variant.ts';

/** A single-node cluster on the VM, with the example's kernel settings, which containers cannot apply. */
const example = z
  .looseObject({
    sysctl: z.record(z.string(), z.union([z.string(), z.number()])),
    kernelModules: z.array(z.string()).default([]),
  })
  .parse(
    parse(readFileSync(resolve(import.meta.dirname, '../../../docs/examples/virtual-ip/group_vars/all.yaml'), 'utf8')),
  );

const lab = variant({});

/** With KONVERGE_LAB_VM_TIME=own, the VM has one CPU and a clock that drifts, so it is its own time source. */
const virtualTimeVars = {
  preflight: { minimum: { cpus: 1 }, clockSkew: 1e6 },
  chrony: { ...overrides.chrony, allow: [vmNetwork.subnet] },
  kubeadm: { ignorePreflightErrors: ['NumCPU'] },
};
const kubeadm = { ignorePreflightErrors: [], kubeProxy: { mode: 'ipvs' }, taintControlPlanes: false };
const { kubeadm: kubeadmOverrides, ...otherVars } = vmTime() === 'own' ? virtualTimeVars : { kubeadm: {} };

export const inventory = {
  ...lab,
  hosts: {
    [vm.name]: {
      address: vm.address,
      // Emulation needs much longer timeouts.
      timeoutMultiplier: 10,
      ssh: {
        host: '127.0.0.1',
        port: vm.port,
        user: users.root,
        identity: keyPath,
        knownHosts: knownHostsFile(vm.name),
      },
      vars: {
        ...lab.hosts['mn01']?.vars,
        cluster: { nodeNetwork: vmNetwork.subnet, endpoint: { vip: vmNetwork.vip } },
        sysctl: example.sysctl,
        kernelModules: [...example.kernelModules, 'ip_vs', 'ip_vs_rr', 'ipip'],
        containerd: { ...overrides.containerd, restrictOomScoreAdj: false },
        kubeadm: { ...kubeadm, ...kubeadmOverrides },
        ...otherVars,
      },
    },
  },
  groups: { controlPlane: [vm.name], workers: [] },
};
