import { type AnyResource, file } from '../../lib/index.ts';

export interface Networks {
  readonly nodeNetwork: string;
  readonly podSubnet: string;
}

/** A service of firewalld's that the role writes: what hosts of the cluster ask of each other. */
export const hostsService = 'konverge-hosts';

/**
 * What holds whatever the zone of an interface says, firewalld.policy(5). To this host: hosts ask what they must, pods all. Through it: pods
 * reach everyone, and hosts every pod. The latter's own packets come so where no tunnel is between, and those of a NodePort
 * whose pod runs elsewhere.
 */
export function policies({ nodeNetwork, podSubnet }: Networks): readonly AnyResource[] {
  const fromHosts = `<source address="${nodeNetwork}"/>`;
  const fromPods = `<source address="${podSubnet}"/>`;
  return [
    policy('konverge-host', 'HOST', [`${fromHosts}<service name="${hostsService}"/>`, fromPods]),
    policy('konverge-pods', 'ANY', [`${fromHosts}<destination address="${podSubnet}"/>`, fromPods]),
  ];
}

const policy = (name: string, to: 'HOST' | 'ANY', accepted: readonly string[]): AnyResource =>
  file(`/etc/firewalld/policies/${name}.xml`, {
    content: `<?xml version="1.0" encoding="utf-8"?>
<policy target="CONTINUE">
  <short>${name}</short>
  <description>Written by konverge; changes are lost.</description>
  <ingress-zone name="ANY"/>
  <egress-zone name="${to}"/>
${accepted.map((each) => `  <rule family="ipv4">${each}<accept/></rule>\n`).join('')}</policy>
`,
  });
