import { isMap, parseDocument } from 'yaml';
import { lines, type Probe, type Resource, refused, sh } from '../../lib/index.ts';
import type { ApiServer } from '../api/kubectl.ts';
import { printStaticPodPid, type StaticPod, staticPodManifestPath } from '../control-plane/static-pod.ts';
import { restartStaticPods, stageManifest } from '../control-plane/static-pod-lifecycle.ts';
import type { Consumer } from './catalog.ts';

/** The certificates that a component is running with. */
interface ConsumerState {
  readonly manifest: string;
  /** Seconds since the process started, or undefined if it is not running. */
  readonly age: number | undefined;
  /** Seconds since its newest certificate was written. */
  readonly certificateAge: number;
  /** Serial numbers of the certificate on disk and of the one served. Empty if the component serves none. */
  readonly file: string;
  readonly served: string;
}

/** `address` is the host address on which the components listen. */
function consumerProbe(consumer: Consumer, address: string): Probe<ConsumerState> {
  const { paths, port } = consumer;
  const [first = ''] = paths;
  const age = sh`pid=$(${printStaticPodPid(consumer.name)}) && ps -o etimes= -p "$pid"`;
  const served =
    port === undefined
      ? sh`echo; echo`
      : sh`openssl x509 -in ${first} -noout -serial
openssl s_client -connect ${`${address}:${port}`} </dev/null 2>/dev/null | openssl x509 -noout -serial 2>/dev/null || echo`;
  return {
    script: sh`{ ${age}; } || echo
now=$(date +%s); newest=$(stat -c %Y ${paths} | sort -n | tail -n 1)
echo $((now - newest))
${served}
cat ${staticPodManifestPath(consumer.name)}`,
    parse(out) {
      const [processAge = '', certificateAge = '', file = '', servedSerial = '', ...manifest] = out
        .toString('utf8')
        .split('\n');
      return {
        manifest: manifest.join('\n'),
        age: processAge.trim() === '' ? undefined : Number(processAge),
        certificateAge: Number(certificateAge),
        file: file.trim(),
        served: servedSerial.trim(),
      };
    },
  };
}

/** Returns the reason why the component must restart, or undefined if it uses the certificates on disk. */
export function reasonToRestart({ age, certificateAge, file, served }: ConsumerState): string | undefined {
  if (age === undefined) return 'not running';
  if (file !== served)
    return served === '' ? 'serves no certificate' : `serves the old certificate ${served.replace('serial=', '')}`;
  return age > certificateAge ? 'started before its certificates were renewed' : undefined;
}

export const annotation = 'konverge/certificates';

/**
 * Returns the manifest with the annotation set to `value`. The kubelet treats it as a new pod and replaces the old one.
 * @throws Refused if the manifest contains no pod, for example after the disk was full
 */
export function withAnnotation(manifest: string, value: string): string {
  const document = parseDocument(manifest, { version: '1.1' });
  if (!isMap(document.contents)) {
    throw refused('the static pod manifest in /etc/kubernetes/manifests contains no pod', {
      fix: 'recreate it with `kubeadm init phase control-plane` or `kubeadm init phase etcd local`, then run again',
    });
  }
  const annotationsPath = ['metadata', 'annotations'];
  // By default, the library would create a YAML 1.1 ordered map, which Kubernetes cannot parse.
  if (!document.hasIn(annotationsPath)) document.setIn(annotationsPath, document.createNode({}));
  document.setIn([...annotationsPath, annotation], value);
  return document.toString({ lineWidth: 0 });
}

/** A component, and whether a dry run would have renewed its certificates. */
export interface PlannedConsumer extends Consumer {
  readonly isRenewing?: boolean;
}

interface Restart {
  readonly pod: StaticPod;
  readonly isRunning: boolean;
  readonly reason: string;
  readonly manifest: string;
}

const separator = '@@ end of component';

/** Lists the components that do not use the certificates on disk. */
export const restartsProbe = (consumers: readonly PlannedConsumer[], address: string): Probe<readonly Restart[]> => ({
  script: lines(
    ...consumers.map((consumer) => sh`${consumerProbe(consumer, address).script} || exit 1; echo; echo ${separator}`),
  ),
  parse(out) {
    const sections = out.toString('utf8').split(`\n${separator}\n`);
    return consumers.flatMap((consumer, index) => {
      const state = consumerProbe(consumer, address).parse(Buffer.from(sections[index] ?? ''));
      const reason = reasonToRestart(state) ?? (consumer.isRenewing ? 'its certificates will be renewed' : undefined);
      return reason === undefined
        ? []
        : { pod: consumer.name, isRunning: state.age !== undefined, reason, manifest: state.manifest };
    });
  },
});

/** Restarts the components that do not use the certificates on disk, all together. */
export function certificatesInUse(consumers: readonly PlannedConsumer[], api: ApiServer): Resource<readonly Restart[]> {
  return {
    kind: 'certificates-in-use',
    id: 'control plane',
    probe: restartsProbe(consumers, api.address),
    diff: (restarts) => restarts.map(({ pod, reason }) => ({ path: `restart ${pod} (${reason})` })),
    async apply(host, restarts) {
      const stamp = new Date().toISOString();
      for (const { pod, manifest } of restarts) {
        await host.run(stageManifest(pod), { stdin: withAnnotation(manifest, stamp), what: `prepare ${pod}` });
      }
      const pods = restarts.map(({ pod }) => pod);
      await host.run(restartStaticPods(pods, api), { what: `restart ${pods.join(', ')}`, timeout: 600 });
    },
  };
}
