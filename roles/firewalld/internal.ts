// What cluster/ and commands/ use of this role. Unlike index.ts, it is not public.

export { admittedNetworksProbe, publicService, servicePath } from './rules.ts';
export { firewalldSettings, firewallMode } from './vars.ts';
