import { type Change, lines, type Resource, type Script, sh } from '../../lib/index.ts';
import { named, shellFile } from '../../lib/internal.ts';

/** The names that a program uses in the kernel. Each is an extended regular expression. */
export interface RuleOwner {
  readonly chains: string;
  /** Matches its rules in other chains that neither jump to one of its chains nor use one of its sets. */
  readonly rules: string;
  readonly sets: string;
  readonly nftTables: string;
  /** Matches the network name in the comments of the chains that CNI plugins create for each container. */
  readonly cniNetworks: string;
  /** The interfaces that hold the addresses of its IPVS services. */
  readonly ipvsDevices: readonly string[];
}

const nothing = '^$';

/** The kubelet and kube-router also have chains and sets that start with KUBE-. */
const kubeProxy: RuleOwner = {
  chains:
    '^KUBE-(SERVICES|EXTERNAL-SERVICES|NODEPORTS|NODE-PORT|POSTROUTING|FORWARD|MARK-MASQ|LOAD-BALANCER|SOURCE-RANGES-|PROXY-|IPVS-|SVC-|SVL-|SEP-|EXT-|FW-)',
  rules: nothing,
  sets: '^KUBE-(6-)?(CLUSTER-IP|EXTERNAL-IP|LOOP-BACK|LOAD-BALANCER|NODE-PORT|HEALTH-CHECK|IPVS-IPS)',
  nftTables: 'kube-proxy',
  cniNetworks: nothing,
  ipvsDevices: ['kube-ipvs0'],
};

/** kube-proxy, the kubelet, Calico, Cilium, flannel and kube-router. Podman uses the same CNI plugins with other network names. */
export const podNetwork: RuleOwner = {
  chains: '^(KUBE-|cali-|FLANNEL-|(OLD_)?CILIUM_)',
  rules:
    '--comment "?cali:| -[io] kube-bridge |--comment "allow outbound node port traffic| --vdir ORIGINAL --vmethod MASQ ',
  sets: '^(inet6:)?(KUBE-|cali[46]0|kube-router-|cilium_)',
  nftTables: 'kube-proxy|calico(-arp)?|flannel-ipv[46]',
  cniNetworks: 'k8s-pod-network|name: ."cbr0."',
  ipvsDevices: ['kube-ipvs0', 'kube-dummy-if'],
};

const defineRuleFunctions = shellFile(new URL('./packet-rules.sh', import.meta.url));

/** Defines `list_rules` and `delete_rules` for the owner's iptables rules, ipsets, nftables tables and IPVS services. */
export function defineRules({ chains, rules, sets, nftTables, cniNetworks, ipvsDevices }: RuleOwner): Script {
  return sh`${defineRuleFunctions()}
select_owner ${chains} ${rules} ${sets} ${nftTables} ${cniNetworks} ${ipvsDevices.join(' ')}`;
}

interface Cleanup {
  /** Prints one `KIND NAME` line for each thing to delete. */
  readonly list: Script;
  readonly remove: Script;
  readonly what: string;
}

/** Deletes what a program has left in the kernel. */
export const leftoversAbsent = (
  kind: string,
  id: string,
  { list, remove, what }: Cleanup,
): Resource<readonly string[]> => ({
  kind,
  id,
  probe: { script: named(kind, list), parse: (out) => out.toString('utf8').split('\n').filter(Boolean) },
  diff: (state): readonly Change[] =>
    state.map((line) => {
      const [path = '', ...name] = line.split(' ');
      return { path, from: name.join(' ') };
    }),
  async apply(host) {
    await host.run(remove, { what });
  },
});

/** Removes the rules of kube-proxy in any of its modes, and keeps those of the network plugin. */
export const kubeProxyRulesAbsent = (): Resource<readonly string[]> =>
  leftoversAbsent('kube-proxy', 'rules', {
    list: lines(
      defineRules(kubeProxy),
      sh`list_rules; [ ! -e /sys/class/net/kube-ipvs0 ] || echo interface kube-ipvs0`,
    ),
    remove: lines(
      defineRules(kubeProxy),
      sh`delete_rules && { [ ! -e /sys/class/net/kube-ipvs0 ] || ip link delete kube-ipvs0; }`,
    ),
    what: 'remove the rules of kube-proxy',
  });
