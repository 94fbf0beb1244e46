// The rules that apply before those of ufw and firewalld, as the kernel has them.

import { type Script, sh } from '../../script/sh.ts';
import { type Entry, toEntries } from './effect.ts';
import { type Action, anywhere, parsePortRange, toNetwork } from './rule.ts';

/** Prints the ports that Docker publishes. Their traffic is forwarded, so no rule for incoming traffic applies to it. */
export const publishedPortsProbe: Script = sh`for program in iptables ip6tables; do
  if "$program" -w -S DOCKER; then "$program" -w -t nat -S DOCKER | sed "s/^/$program /"; fi
done 2>/dev/null | grep -e ' -j DNAT ' || :`;

/** Prints `rules` if Docker has its rules, and `filtered` if something else may block the ports that it publishes. */
export const dockerProbe: Script = sh`if iptables -w -S DOCKER >/dev/null 2>&1; then
  echo rules
  if iptables -w -S DOCKER-USER 2>/dev/null | grep '^-A ' | grep -qv -e ' -j RETURN$' ||
    grep -qis '^StrictForwardPorts=yes' /etc/firewalld/firewalld.conf; then echo filtered; fi
fi`;

/** Prints what others have put in front of ufw's chains, and the rules of /etc/ufw/before.rules. */
export const beforeUfwProbe: Script = sh`for program in iptables ip6tables; do
  { "$program" -w -S INPUT | sed '/ -j ufw6*-before-input$/,$d'
    "$program" -w -S ufw-before-input || "$program" -w -S ufw6-before-input; } | sed "s/^/$program /"
done 2>/dev/null`;

const actions: Readonly<Record<string, Action>> = { ACCEPT: 'allow', DNAT: 'allow', DROP: 'deny', REJECT: 'reject' };

/** Matches the rules for loopback, multicast, replies and DHCP, most of which every host with ufw has. */
const unrelated =
  /(?<!! )-i lo |-d (?:127\.|::1\/|22[4-9]\.|23\d\.|ff)|--(?:ct)?state (?!\S*NEW)|--sport (?:67|547) |-m rt /;

export const parseIptables = (output: string): readonly Entry[] =>
  [...output.matchAll(/^(ip6?tables) (-A .* -j (\w+).*)$/gm)].flatMap(([, program, text = '', target = '']) => {
    const action = actions[target];
    if (action === undefined || unrelated.test(text)) return [];
    const option = (name: string): string | undefined => new RegExp(`(?<!!) ${name} (\\S+)`).exec(text)?.[1];
    const from = toNetwork(option('-s') ?? '') ?? anywhere[program === 'iptables' ? 'IPv4' : 'IPv6'];
    const ports = option('--dports?') ?? '1:65535';
    const label = target === 'DNAT' ? `Docker's published port ${ports}` : `the ${program} rule \`${text}\``;
    const traffic = { protocol: option('-p') ?? 'any', from };
    const isPublished = target === 'DNAT' && option('-d') === undefined;
    return ports
      .split(',')
      .flatMap((range) => toEntries(label, action, { ...traffic, ...parsePortRange(range) }, true))
      .map((entry) => (isPublished ? { ...entry, origin: 'published' } : entry));
  });
