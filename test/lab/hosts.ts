import { defineInventory, groupVars } from 'konverge';
import { checkCluster, clusterVars } from 'konverge/cluster';
import { groups, type HostName, hosts, keyPath, knownHostsPath, users } from './layout.ts';
import { overrides } from './overrides.ts';

/** SSH goes through ports published on 127.0.0.1. The hosts reach each other on the lab network. */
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
