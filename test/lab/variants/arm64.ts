import { arm, getHost, knownHostsFile, type VmName, vm } from '../layout.ts';
import { inventory as machine } from './vm.ts';

/** A cluster of the amd64 VM and the arm64 VM. */
const { ssh, ...common } = machine.hosts[vm.name];
const entry = (name: VmName) => ({
  ...common,
  address: getHost(name).address,
  ssh: { ...ssh, port: getHost(name).port, knownHosts: knownHostsFile(name) },
});

export const inventory = {
  ...machine,
  hosts: { [vm.name]: entry(vm.name), [arm.name]: entry(arm.name) },
  groups: { controlPlane: [vm.name], workers: [arm.name] },
};
