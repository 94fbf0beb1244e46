import { all, sha256 } from './entries.ts';
import { type Section, stateless } from './outcomes.ts';

export const statelessVars: Section['vars'] = {
  upgradePath: stateless(['1.33.1']),
  ignoreRemovedApis: stateless(['example.test/v1']),
  checksums: stateless({ 'runc-9.9.9': { amd64: sha256 } }),
  takeOver: stateless(true),
  'chrony.waitForSync': stateless(30),
  'calico.timeout': stateless(60),
  'security.cisExceptions': stateless({ '1.1.12': 'accepted' }),
  ...all('bundle', stateless, {
    images: ['mirror.test/a:1'],
    skipImages: ['mirror.test/b:*'],
    clients: ['192.0.2.0/24'],
  }),
  ...all('preflight', stateless, { clockSkew: 9, ignore: ['dns'] }),
  ...all('preflight.minimum', stateless, { cpus: 3, memory: 2000, disk: 100 }),
  ...all('preflight.workerMinimum', stateless, { cpus: 3, memory: 2000, disk: 100 }),
  ...all('kubeadm', stateless, {
    ignorePreflightErrors: ['Swap'],
    timeout: 400,
    assumeNoCluster: ['mn01'],
    repairDrift: true,
  }),
  ...all('drain', stateless, {
    seconds: 60,
    deleteUnmanagedPods: true,
    ignoreAdmissionErrors: true,
    batch: 2,
    workloadSeconds: 60,
    useMaxUnavailable: true,
    pauseSeconds: 5,
    batchLabel: 'zone',
  }),
  ...all('patch', stateless, {
    exclude: ['vim'],
    reboot: false,
    rebootOnce: 'ticket',
    rebootSeconds: 60,
    allowQuorumLoss: true,
  }),
  ...all('verify', stateless, {
    seconds: 60,
    standaloneSeconds: 5,
    stableSeconds: 5,
    dataPlane: false,
    certificateDays: 5,
  }),
  ...all('backup', stateless, {
    directory: 'other',
    recipients: ['age1h0nph0kscsauhguk673sekv50nt57e9eyyrdh6v4vs495f8jsadqtllk47'],
  }),
  ...all('status', stateless, {
    certificateDays: 5,
    backupHours: 5,
    clockMs: 5,
    etcdLag: 5,
    etcdFull: 5,
    restartMinutes: 5,
  }),
};
