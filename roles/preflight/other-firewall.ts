// Finds packet filter rules that neither ufw nor firewalld has loaded. konverge never changes them, because they may
// also guard something else, such as a cloud's boot volume.

import type { Report } from '../../kube/host/report.ts';
import { type Script, sh } from '../../lib/index.ts';

/** Prints the base chains for incoming and forwarded packets, and the enabled units that load rules at boot. */
export const printOtherFirewall: Script = sh`
echo 'begin iptables'; { iptables -w 5 -S INPUT && iptables -w 5 -S FORWARD; } 2>/dev/null; echo end
echo 'begin nft'
nft list chains 2>/dev/null | while read -r word first second hook _; do
  case "$word $hook" in
    'table '*) family=$first table=$second ;;
    'chain '*) chain=$first ;;
    'type input' | 'type forward')
      case $family.$table.$chain in
        *.firewalld.* | *.kube-proxy.* | *.calico.* | ip*.INPUT | ip*.FORWARD) ;;
        ip* | inet.*) nft list chain "$family" "$table" "$chain" 2>/dev/null ;;
      esac ;;
  esac
done
echo end
for unit in netfilter-persistent iptables nftables; do
  for link in /etc/systemd/system/*.wants/"$unit".service; do [ ! -h "$link" ] || echo "firewall-unit $unit.service"; done
done`;

/** A policy of FORWARD does not count, because network plugins append their own rules to that chain. */
function listIptablesChains(rules: readonly string[]): readonly string[] {
  const isUfw = rules.includes('-A INPUT -j ufw-before-input');
  if (rules.some((rule) => rule.includes('-j INPUT_ZONES'))) return [];
  return rules.flatMap((rule) => {
    if (rule === '-P INPUT DROP') return isUfw ? [] : 'INPUT';
    return /^-A (\w+) (?:-m comment --comment (?:"[^"]*"|\S+) )?-j (?:DROP|REJECT)\b/.exec(rule)?.[1] ?? [];
  });
}

const blocksTheRest =
  /policy drop;|^\s*(?:(?:counter packets \d+ bytes \d+|log(?: prefix "[^"]*")?) )*(?:drop|reject)\b/m;

const listNftChains = (output: readonly string[]): readonly string[] =>
  [...output.join('\n').matchAll(/^table (.*) \{\n\s*chain (\S+) \{\n([^]*?)^\}/gm)]
    .filter(([, , , rules = '']) => blocksTheRest.test(rules))
    .map(([, table, chain]) => `${table} ${chain}`);

/** Only a note, because the rules may already admit the cluster's traffic. */
export function describeOtherFirewall(report: Report): readonly string[] {
  const chains = new Set([
    ...listIptablesChains(report('iptables')).map((chain) => `\`iptables -S ${chain}\``),
    ...listNftChains(report('nft')).map((chain) => `\`nft list chain ${chain}\``),
  ]);
  if (chains.size === 0) return [];
  const units = [...new Set(report('firewall-unit'))];
  const loader = units.length === 0 ? '' : ` (loaded at boot by ${units.join(' or ')})`;
  return [
    `a firewall that konverge does not manage blocks all traffic that it does not list: see ${[...chains].join(' and ')}${loader}; admit the other nodes and the pods there, then set firewall: unmanaged`,
  ];
}
