import { expect, test } from 'vitest';
import type { z } from 'zod';
import * as fields from '../../../lib/schema/fields.ts';

/** Each schema must accept exactly what the consuming tool accepts. */
const cases: readonly (readonly [tool: string, field: z.ZodType, valid: string, invalid: string])[] = [
  [
    'kubeadm, certSANs',
    fields.certificateName,
    '*.example.com *.lan api.example.com localhost 192.0.2.1 2001:db8::1 ::1 xn--bcher-kva.example',
    '* *.*.com a.*.com a_b.com EXAMPLE.com example.com. 1.2.3 300.1.1.1 2001:db8:::1 -a.com',
  ],
  [
    'kubeadm, dnsDomain',
    fields.dnsName,
    'cluster.local k8s a.b.c 1a.example',
    'Cluster.Local cluster.local. a..b a_b 10.0.0.1 -a a-',
  ],
  [
    'tzdata',
    fields.timezone,
    'UTC Etc/UTC Etc/GMT+8 Asia/Kolkata Asia/Calcutta America/Argentina/Ushuaia PRC Europe/Kyiv NZ-CHAT America/Port-au-Prince',
    'GMT+8 UTC+8 Asia/Shangai +08:00 CEST asia/shanghai Asia/shanghai Asia/kolkata ASIA/KOLKATA us/Pacific ETC/UTC Europe/BERLIN',
  ],
  [
    'containerd, an image',
    fields.taggedImage,
    'registry.k8s.io/pause:3.9 localhost:5000/a/b_c:v1.0-rc.1 pause:Latest',
    'pause registry.k8s.io/pause Registry/pause:3 https://a/b:1 a:b:',
  ],
  [
    'containerd, a registry',
    fields.registryName,
    'docker.io mirror:5000 _default 10.0.0.1:5000',
    'https://docker.io docker.io/library Docker.io mirror:',
  ],
  ['iptables, ports', fields.portRange, '9100/tcp 5000-5010/udp 80/sctp', '9100 tcp/9100 9100/TCP 5000:5010/tcp /tcp'],
  ['modprobe', fields.kernelModuleName, 'br_netfilter nf-conntrack ip_vs', 'ip_vs.ko a/b a;b'],
  ['useradd', fields.userName, 'root _chrony deploy-1 ops_2', 'Root 1a a.b a:b -a'],
];

const words = (text: string): readonly string[] => text.split(' ');
test.each(cases.flatMap(([tool, field, valid]) => words(valid).map((value) => ({ tool, value, field }))))(
  '$tool: $value is valid',
  ({ field, value }) => expect(field.safeParse(value).error?.issues).toBeUndefined(),
);
test.each(cases.flatMap(([tool, field, , invalid]) => words(invalid).map((value) => ({ tool, value, field }))))(
  '$tool: $value is invalid',
  ({ field, value }) => expect(field.safeParse(value).success).toBe(false),
);
