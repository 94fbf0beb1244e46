import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { firewallRule, firewallRuleAbsent } from '../../../../lib/index.ts';
import { lines, sh } from '../../../../lib/script/sh.ts';
import { assertProperty } from '../../../fuzz/property.ts';
import { notesOf, server, ufwMachine } from './hosts.ts';

// Real packets judge what the real ufw does after a run. KONVERGE_RUNS=2500 tries 100 rule lists.

const server6 = 'fd77::11';
const ports = [8000, 8001, 8002];

/** The clients of each source. No narrower source has the first one. */
const clients: Record<string, string[]> = {
  any: ['10.77.0.9', '10.77.0.6', '10.77.0.5', 'fd77::5'],
  '10.77.0.4/30': ['10.77.0.6', '10.77.0.5'],
  '10.77.0.5': ['10.77.0.5'],
  'fd77::/64': ['fd77::5'],
};
const source = fc.constantFrom('any', ...Object.keys(clients));

const existingRule = fc
  .tuple(
    fc.constantFrom('allow', 'allow', 'deny', 'reject'),
    fc.constantFrom('', '', 'log', 'in on eth0', 'in on eth9'),
    source,
    fc.constantFrom(
      'port 8000',
      'port 8000 proto tcp',
      'port 8000 proto tcp comment mine',
      'port 8000 proto udp',
      'port 8000:8001 proto tcp',
      'port 8000,8002 proto tcp',
      'app Shop',
      '',
    ),
  )
  .map(([action, option, from, to]) => `${action} ${option} from ${from} to any ${to}`);

const request = fc.record({
  last: fc.constantFrom(8000, 8000, 8001),
  from: source,
  action: fc.constantFrom('allow' as const, 'deny' as const, 'reject' as const, undefined),
});

/** Listens on the ports, connects from each client in the namespace `outside`, and prints the verdicts. */
const judge = `
import ctypes, errno, json, os, select, socket, sys
ports, clients, server, server6 = json.loads(sys.argv[1])
listeners = [socket.create_server(('::', port), family=socket.AF_INET6, dualstack_ipv6=True) for port in ports]
assert ctypes.CDLL(None).setns(os.open('/run/netns/outside', os.O_RDONLY), 0) == 0
def start(client, port):
    s = socket.socket(socket.AF_INET6 if ':' in client else socket.AF_INET)
    s.setblocking(False); s.bind((client, 0)); s.connect_ex((server6 if ':' in client else server, port))
    return s
sockets = {f'{client} {port}': start(client, port) for client in clients for port in ports}
select.select([], [], [], 0.2)
def verdict(s):
    if not select.select([], [s], [], 0)[1]: return 'deny'
    return {0: 'allow', errno.ECONNREFUSED: 'reject'}[s.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR)]
print(json.dumps({packet: verdict(s) for packet, s in sockets.items()}))`;

test('after a run, each packet has the declared verdict, or a note names the rule that prevents it', {
  timeout: 3_600_000,
}, async () => {
  const host = await ufwMachine();
  await host.sh(sh`mount --bind /dev/null /usr/bin/firewall-cmd
ip address add ${server6}/64 dev eth0 nodad
ip -n outside address add fd77::5/64 dev eth0 nodad
ip -n outside address add 10.77.0.9/24 dev eth0
printf '[Shop]\ntitle=Shop\ndescription=Shop\nports=8000,8001/tcp\n' >/etc/ufw/applications.d/shop
mkdir /run/rules; cp /etc/ufw/user*.rules /run/rules`);
  const ufw = (words: string) => sh`eval ${`ufw ${words}`}`;
  const readVerdicts = async (): Promise<Record<string, string>> =>
    JSON.parse(await host.sh(sh`python3 -c ${judge} ${JSON.stringify([ports, clients['any'], server, server6])}`));
  // Resolves the neighbours' addresses.
  await readVerdicts();

  await assertProperty(
    [fc.array(existingRule, { minLength: 2, maxLength: 5 }), request],
    async (rules, { last, from, action }) => {
      await host.sh(lines(sh`cp /run/rules/* /etc/ufw; ufw reload`, ...rules.map(ufw)));
      const before = await readVerdicts();
      const port = last === 8000 ? '8000/tcp' : `8000-${last}/tcp`;
      const options = from === 'any' ? {} : { from };
      const resource = action ? firewallRule(port, { ...options, action }) : firewallRuleAbsent(port, options);
      const changes = await host.ensure(resource);

      const packetsOf = (list: string[] = []) =>
        list.flatMap((client) => ports.filter((each) => each <= last).map((each) => `${client} ${each}`));
      const covered = packetsOf(clients[from]);
      const after = await readVerdicts();
      for (const packet of Object.keys(after).filter((each) => !covered.includes(each)))
        expect(after[packet], `unrelated packet ${packet}`).toBe(before[packet]);
      // A rule that was already there keeps its exceptions.
      const hasException = (await notesOf(host, resource)).some((note) => note.includes('comes first, and admits'));
      const blocks = hasException ? /^add ufw rule (deny|reject)/ : /^(add|move) ufw rule (deny|reject)/;
      const blocked = changes.some((change) => blocks.test(change)) ? covered : [];
      expect(blocked.filter((packet) => after[packet] === 'allow')).toEqual([]);

      // Without the rules that the notes name, no exception remains.
      // A block of some sources of an open port has no note.
      const blocksSources = (rule: string) =>
        /^(deny|reject) (log)? from (?!any).*(tcp|Shop)/.test(rule) &&
        !(clients[/from (\S+)/.exec(rule)?.[1] ?? ''] ?? []).includes(clients[from]?.[0] ?? '');
      const intended = action === 'allow' ? rules.filter(blocksSources) : [];
      for (const rule of intended) await host.sh(ufw(`delete ${rule}`));
      let verdicts = intended.length === 0 ? after : await readVerdicts();
      for (let round = 0; round < rules.length; round++) {
        const named = (await notesOf(host, resource)).flatMap((note) => /: the ufw rule `(.*)`/.exec(note)?.[1] ?? []);
        if (named.length === 0) break;
        expect(await host.sh(lines(...named.map((rule) => ufw(`delete ${rule}`))))).toContain('Rule deleted');
        await host.ensure(resource);
        verdicts = await readVerdicts();
      }
      const wrong = action
        ? covered.filter((packet) => verdicts[packet] !== action)
        : packetsOf(clients[from]?.slice(0, 1)).filter((packet) => verdicts[packet] === 'allow');
      expect(wrong).toEqual([]);
    },
    25,
  );
});
