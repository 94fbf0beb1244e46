import { vm, vmNetwork } from '../layout.ts';
import { inventory as alone } from './vm.ts';

/** The VM as a worker of a cluster whose control plane does not exist. */
const machine = alone.hosts[vm.name];

export const inventory = {
  ...alone,
  hosts: { ...alone.hosts, away: { address: vmNetwork.unused, vars: machine.vars } },
  groups: { controlPlane: ['away'], workers: [vm.name] },
};
