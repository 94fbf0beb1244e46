import { isMap, parseDocument } from 'yaml';
import { type Change, type Probe, type Resource, refused, sh } from '../../lib/index.ts';
import { printStaticPodPid, replaceStaticPod, staticPodManifestPath } from '../../lib/kubernetes/internal.ts';
import type { Consumer } from './catalog.ts';

/** What one component runs with. */
export interface ConsumerState {
  readonly manifest: string;
  /** seconds since it started; undefined = it does not run */
  readonly age: number | undefined;
  /** seconds since the youngest of its certificates was written */
  readonly youngest: number;
  /** serial numbers: of the file, and of what it shows to who connects; '' = it shows none */
  readonly file: string;
  readonly served: string;
}

/** `address`: of the host, where its servers listen. */
export function consumerProbe(consumer: Consumer, address: string): Probe<ConsumerState> {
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
now=$(date +%s); youngest=$(stat -c %Y ${paths} | sort -n | tail -n 1)
echo $((now - youngest))
${served}
cat ${staticPodManifestPath(consumer.name)}`,
    parse(out) {
      const [ran = '', youngest = '', file = '', shown = '', ...manifest] = out.toString('utf8').split('\n');
      return {
        manifest: manifest.join('\n'),
        age: ran.trim() === '' ? undefined : Number(ran),
        youngest: Number(youngest),
        file: file.trim(),
        served: shown.trim(),
      };
    },
  };
}

/** Why it has to restart; undefined = it runs with what lies there. Pure. */
export function reasonToRestart({ age, youngest, file, served }: ConsumerState): string | undefined {
  if (age === undefined) return 'does not run';
  if (file !== served) return `shows the certificate ${served.replace('serial=', '') || 'of nobody'}`;
  return age > youngest ? 'started before its certificates were made' : undefined;
}

export const annotation = 'konverge/certificates';

/**
 * The manifest with another note on it: to the kubelet this is another pod, which takes the place of the one that runs.
 * @throws Refused when it holds none, as after a disk was full
 */
export function withAnnotation(manifest: string, note: string): string {
  const document = parseDocument(manifest, { version: '1.1' });
  if (!isMap(document.contents)) {
    throw refused('its manifest below /etc/kubernetes/manifests holds no pod', {
      fix: 'write it anew by `kubeadm init phase control-plane` or `kubeadm init phase etcd local`, then run this again',
    });
  }
  const notes = ['metadata', 'annotations'];
  // Left to itself, the library would make an ordered map of YAML 1.1, which Kubernetes does not read.
  if (!document.hasIn(notes)) document.setIn(notes, document.createNode({}));
  document.setIn([...notes, annotation], note);
  return document.toString({ lineWidth: 0 });
}

/**
 * The component runs with the certificates that lie on the host. It is restarted by a change of its manifest, in one step: at no
 * time is a manifest missing, whenever this ends. `renewing`: under `--check`, its certificates are still to be renewed.
 */
export function certificatesInUse(consumer: Consumer, address: string, renewing = false): Resource<ConsumerState> {
  return {
    kind: 'certificates-in-use',
    id: consumer.name,
    probe: consumerProbe(consumer, address),
    diff(use): readonly Change[] {
      const reason = reasonToRestart(use) ?? (renewing ? 'started before its certificates will be made' : undefined);
      return reason === undefined ? [] : [{ path: consumer.name, from: reason, to: 'restarted' }];
    },
    async apply(host, use) {
      const stdin = withAnnotation(use.manifest, new Date().toISOString());
      await host.run(replaceStaticPod(consumer.name, port(consumer, address)), {
        stdin,
        what: `restart ${consumer.name}`,
        timeout: 400,
      });
    },
  };
}

/** Exits 0 when it takes connections. */
const port = ({ port: number }: Consumer, address: string) =>
  number === undefined
    ? sh`true`
    : sh`openssl s_client -connect ${`${address}:${number}`} </dev/null 2>/dev/null | grep -q 'BEGIN CERTIFICATE'`;
