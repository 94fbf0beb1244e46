import { createServer } from 'node:http';
import { vm } from '../lab/layout.ts';

/** The cluster IPs of the stub's two Services, and the NodePort of `shop`. */
export const services = { kubernetes: '172.16.0.1', shop: '172.16.7.7', nodePort: 30080 } as const;

/** Starts a stub API server on loopback that serves one Node and two Services to kube-proxy. Watches never emit an event. */
export function serveServices(): Promise<{ readonly port: number; readonly end: () => void }> {
  const server = createServer((request, response) => {
    const { pathname, searchParams } = new URL(request.url ?? '/', 'http://127.0.0.1');
    response.setHeader('content-type', 'application/json');
    if (searchParams.has('watch')) response.flushHeaders();
    else response.end(JSON.stringify(responses[pathname] ?? { apiVersion: 'v1', kind: 'Status', code: 404 }));
  });
  return new Promise((resolve) =>
    server.listen(0, '127.0.0.1', () => {
      const address = server.address();
      const port = typeof address === 'object' && address !== null ? address.port : 0;
      resolve({ port, end: () => server.close().closeAllConnections() });
    }),
  );
}

const metadata = (name: string) => ({ name, namespace: 'default', uid: name, resourceVersion: '1' });
const list = (apiVersion: string, kind: string, items: readonly object[]) => ({
  apiVersion,
  kind,
  metadata: { resourceVersion: '1' },
  items,
});

const service = (name: 'kubernetes' | 'shop', port: object, extraSpec: object = {}) => ({
  metadata: metadata(name),
  spec: {
    type: 'ClusterIP',
    clusterIP: services[name],
    clusterIPs: [services[name]],
    ipFamilies: ['IPv4'],
    sessionAffinity: 'None',
    internalTrafficPolicy: 'Cluster',
    ports: [{ protocol: 'TCP', ...port }],
    ...extraSpec,
  },
});

const endpoints = (name: string, address: string, port: number) => ({
  metadata: { ...metadata(`${name}-1`), labels: { 'kubernetes.io/service-name': name } },
  addressType: 'IPv4',
  endpoints: [{ addresses: [address], conditions: { ready: true, serving: true, terminating: false } }],
  ports: [{ name: '', protocol: 'TCP', port }],
});

const node = {
  apiVersion: 'v1',
  kind: 'Node',
  metadata: { name: vm.name, uid: vm.name, resourceVersion: '1' },
  status: { addresses: [{ type: 'InternalIP', address: vm.address }] },
};

const responses: Readonly<Record<string, object>> = {
  [`/api/v1/nodes/${vm.name}`]: node,
  '/api/v1/nodes': list('v1', 'NodeList', [node]),
  '/api/v1/services': list('v1', 'ServiceList', [
    service('kubernetes', { port: 443, targetPort: 6443 }),
    service(
      'shop',
      { port: 80, targetPort: 8080, nodePort: services.nodePort },
      { type: 'NodePort', externalTrafficPolicy: 'Cluster' },
    ),
  ]),
  '/apis/discovery.k8s.io/v1/endpointslices': list('discovery.k8s.io/v1', 'EndpointSliceList', [
    endpoints('kubernetes', vm.address, 6443),
    endpoints('shop', '10.244.0.9', 8080),
  ]),
};
