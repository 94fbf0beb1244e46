import { expect, test } from 'vitest';
import { defineRules, podNetwork } from '../../../kube/network/packet-rules.ts';
import { sh } from '../../../lib/index.ts';
import { runOn } from '../../support/resource-harness.ts';

/** Left by kube-proxy 1.32.3 and keepalived 2.2.7, with added entries for IPv6, UDP, SCTP and firewall marks. */
const input = `5: kube-ipvs0    inet 172.16.0.1/32 scope global kube-ipvs0\\       valid_lft forever preferred_lft forever
5: kube-ipvs0    inet 172.16.7.7/32 scope global kube-ipvs0\\       valid_lft forever preferred_lft forever
5: kube-ipvs0    inet6 fd00::7/128 scope global \\       valid_lft forever preferred_lft forever
create KUBE-NODE-PORT-TCP bitmap:port range 0-65535
add KUBE-NODE-PORT-TCP 30080
add KUBE-6-NODE-PORT-LOCAL-UDP 30053
add KUBE-NODE-PORT-SCTP-HASH 10.77.1.50,sctp:30132
add KUBE-CLUSTER-IP 172.16.7.7,tcp:80
add theirs 30443
-A -t 172.16.0.1:443 -s rr
-a -t 172.16.0.1:443 -r 10.77.1.50:6443 -m -w 1
-A -t 172.16.7.7:80 -s rr -p 10800
-A -t 192.0.2.10:80 -s rr
-a -t 192.0.2.10:80 -r 192.0.2.21:80 -m -w 1
-A -t 10.77.1.50:30080 -s rr
-a -t 10.77.1.50:30080 -r 10.244.0.9:8080 -m -w 1
-A -t 10.77.1.50:30443 -s rr
-A -u 10.77.1.50:30080 -s rr
-A -u 10.77.1.50:30053 -s rr
-A --sctp-service 10.77.1.50:30132 -s rr
-A -u [fd00::7]:53 -s rr
-A -t [fd00::77]:53 -s rr
-A -f 7 -s rr
`;

test('the IPVS filter selects the services of kube-proxy and not those of keepalived', async () => {
  const { stdout } = await runOn('dash', sh`${defineRules(podNetwork)}; filter_proxy_services`, {}, input);
  expect(stdout.toString().split('\n')).toEqual([
    '-t 172.16.0.1:443',
    '-t 172.16.7.7:80',
    '-t 10.77.1.50:30080',
    '-u 10.77.1.50:30053',
    '--sctp-service 10.77.1.50:30132',
    '-u [fd00::7]:53',
    '',
  ]);
});
