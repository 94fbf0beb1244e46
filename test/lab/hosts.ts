import { defineInventory, groupVars } from 'konverge';
import { checkCluster, clusterVars } from 'konverge/cluster';
import { groups, type HostName, hosts, keyPath, knownHostsPath, users } from './layout.ts';
import { overrides } from './overrides.ts';

/** The lab as an inventory: reached through ports of this machine, speaking to each other inside the lab's network. */
const entry = (name: HostName) => ({
  address: hosts[name].address,
  ssh: {
    host: '127.0.0.1',
    port: hosts[name].port,
    user: users.root,
    identity: keyPath,
    knownHosts: knownHostsPath,
  },
  vars: overrides,
});

export const inventory = defineInventory({
  vars: groupVars('group_vars', clusterVars, checkCluster),
  hosts: { mn01: entry('mn01'), mn02: entry('mn02'), mn03: entry('mn03'), wn01: entry('wn01'), wn02: entry('wn02') },
  groups: { controlPlane: [...groups.controlPlane], workers: [...groups.workers] },
});
