import { type Change, lines, type Resource, type Script, sh } from '../../lib/index.ts';
import { named } from '../../lib/internal.ts';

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

/**
 * An awk program that prints the cluster's virtual services, given the output of `ip -o address`, `ipset save` and
 * `ipvsadm -Sn` in this order. kube-proxy and kube-router bind service addresses to an interface of their own and keep
 * NodePorts in an ipset; keepalived does neither for its virtual services.
 */
export const proxyServicesFilter = sh`
$2 == "kube-ipvs0" || $2 == "kube-dummy-if" { sub("/.*", "", $4); bound[$4] }
$1 == "add" && $2 ~ /^KUBE-(6-)?NODE-PORT-/ {
  sub("^.*:", "", $3)
  nodePort[($2 ~ /-TCP$/ ? "-t" : $2 ~ /-UDP$/ ? "-u" : "--sctp-service") " " $3]
}
$1 == "add" && $2 ~ /kube-router-svip-prt$/ { listed[$3] }
$1 == "-A" && $3 ~ /:[0-9]+$/ {
  address = port = $3
  sub(/:[0-9]+$/, "", address)
  gsub(/[][]/, "", address)
  sub(/^.*:/, "", port)
  entry = address "," ($2 == "-t" ? "tcp" : $2 == "-u" ? "udp" : "sctp") ":" port
  if (address in bound || ($2 " " port) in nodePort || entry in listed) print $2, $3
}`;

/** An awk program that turns the output of `iptables-save` into the input of `iptables-restore` that deletes the rules. */
const rulesFilter = sh`
function is_managed(chain) { return chain ~ own_chains || chain in cni_chains }
/^\*/ { table = $0; chains = 0; rules = 0; split("", cni_chains); split("", chain); split("", rule) }
/^:/ && substr($1, 2) ~ own_chains { chain[++chains] = substr($1, 2) }
/^-A / {
  if ($0 ~ networks && $2 ~ /^CNI-(DN-)?[0-9a-f]+$/ && !($2 in cni_chains)) { cni_chains[$2]; chain[++chains] = $2 }
  rule[++rules] = $0
}
/^COMMIT/ {
  deletions = ""
  for (i = 1; i <= rules; i++) {
    split(rule[i], word, " ")
    if (is_managed(word[2])) continue
    target = match(rule[i], / -[jg] [^ ]+/) ? substr(rule[i], RSTART + 4, RLENGTH - 4) : "-"
    set = match(rule[i], / --match-set [^ ]+/) ? substr(rule[i], RSTART + 13, RLENGTH - 13) : "-"
    if (is_managed(target) || set ~ own_sets || rule[i] ~ own_rules) deletions = deletions "-D" substr(rule[i], 3) "\n"
  }
  if (chains == 0 && deletions == "") next
  print table
  for (i = 1; i <= chains; i++) print ":" chain[i] " - [0:0]"
  printf "%s", deletions
  for (i = 1; i <= chains; i++) print "-X " chain[i]
  print "COMMIT"
}`;

/**
 * Defines `list_rules` and `delete_rules` for the owner's iptables rules, ipsets, nftables tables and IPVS services. Other
 * rules keep their order. ipvsadm is called only if ip_vs is loaded: it would load the module, which a probe must not do.
 */
export const defineRules = (owner: RuleOwner): Script => sh`
services() {
  if [ -e /proc/net/ip_vs ] && command -v ipvsadm >/dev/null; then
    {
      for i in ${owner.ipvsDevices}; do ip -o address show dev "$i"; done
      ipset save | awk -v own_sets=${owner.sets} '$2 ~ own_sets'
      ipvsadm -Sn
    } 2>/dev/null | awk ${proxyServicesFilter.text}
  fi
}
backends() {
  for p in iptables ip6tables iptables-legacy ip6tables-legacy; do ! command -v "$p-restore" >/dev/null || echo "$p"; done
}
rules() {
  "$1-save" 2>/dev/null |
    awk -v own_chains=${owner.chains} -v own_rules=${owner.rules} -v own_sets=${owner.sets} -v networks=${owner.cniNetworks} ${rulesFilter.text}
}
sets() { ! command -v ipset >/dev/null || ipset list -n 2>/dev/null | grep -E ${owner.sets}; }
tables() { ! command -v nft >/dev/null || nft list tables 2>/dev/null | grep -E ${`^table [a-z0-9]+ (${owner.nftTables})$`}; }
list_rules() {
  for p in $(backends); do n=$(rules "$p" | grep -c '^-'); [ "$n" = 0 ] || echo "$p $n chains and rules"; done
  n=$(services | wc -l); [ "$n" = 0 ] || echo "ipvs $n virtual services"
  sets | sed 's/^/set /'
  tables || :
}
delete_rules() {
  # Delete IPVS services first: the ipsets and the interface identify them.
  services | while read -r protocol address; do ipvsadm -D "$protocol" "$address" || exit 1; done || return 1
  for p in $(backends); do
    input=$(rules "$p")
    [ -z "$input" ] || printf '%s\n' "$input" | "$p-restore" --noflush --wait=30 || return 1
  done
  for s in $(sets); do ipset destroy "$s" || return 1; done
  tables | while read -r _ family name; do nft delete table "$family" "$name"; done
}`;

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
