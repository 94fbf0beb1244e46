import { isMap, parseDocument } from 'yaml';
import type { Context } from '../../lib/index.ts';
import { type Probe, type Resource, refused, type Script, sh } from '../../lib/index.ts';
import { poll, probeTimeout, sections, timeoutExitCode } from '../../lib/internal.ts';
import type { ApiServer } from '../api/kubectl.ts';
import { waitForApiServer, waitForStackedEtcd } from '../api/waits.ts';
import { controlPlaneTarget, hostApiServer } from '../control-plane/nodes.ts';
import { returnToService, takeOutOfService } from '../control-plane/out-of-service.ts';
import { runRestart } from '../control-plane/restart-outcome.ts';
import { printStaticPodPid, type StaticPod, staticPodManifestPath } from '../control-plane/static-pod.ts';
import { restartStaticPods, stageManifest } from '../control-plane/static-pod-lifecycle.ts';
import { assertEtcdCanRestart } from '../etcd/state.ts';
import type { ClusterSettings } from '../kubeadm/settings.ts';
import { etcdTopology } from '../kubeadm/settings.ts';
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
  /** Undefined if the component has not answered in time, as an etcd that starts without a quorum. */
  readonly served: string | undefined;
}

const noAnswer = 'no answer';

/** The sections that describe one component. `address` is the host address on which it listens. */
function consumerSections({ name, paths, port }: Consumer, address: string): readonly (readonly [string, Script])[] {
  const [first = ''] = paths;
  const serials = {
    file: sh`openssl x509 -in ${first} -noout -serial`,
    served: sh`handshake=$(${probeTimeout} openssl s_client -connect ${`${address}:${port}`} </dev/null 2>/dev/null)
code=$?
printf '%s\n' "$handshake" | openssl x509 -noout -serial 2>/dev/null || [ $code != ${timeoutExitCode} ] || echo ${noAnswer}`,
  };
  return Object.entries({
    age: sh`pid=$(${printStaticPodPid(name)}) && ps -o etimes= -p "$pid"`,
    certificateAge: sh`now=$(date +%s); newest=$(stat -c %Y ${paths} | sort -n | tail -n 1)
echo $((now - newest))`,
    ...(port !== undefined && serials),
    manifest: sh`cat ${staticPodManifestPath(name)} || exit 1`,
  }).map(([key, script]) => [`${name}-${key}`, script]);
}

function parseConsumer(output: (key: string) => string): ConsumerState {
  const age = output('age').trim();
  const served = output('served').trim();
  return {
    manifest: output('manifest'),
    age: age === '' ? undefined : Number(age),
    certificateAge: Number(output('certificateAge')),
    file: output('file').trim(),
    served: served === noAnswer ? undefined : served,
  };
}

/** Returns the reason why the component must restart, if there is one. One that does not answer may only be busy. */
export function reasonToRestart({ age, certificateAge, file, served }: ConsumerState): string | undefined {
  if (age === undefined) return 'not running';
  if (served !== undefined && file !== served)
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
  /** Returns the manifest with which it must run. */
  readonly editManifest?: (manifest: string) => string;
}

interface Restart {
  readonly pod: StaticPod;
  readonly isRunning: boolean;
  readonly reason: string;
  readonly manifest: string;
}

type ObservedConsumer = PlannedConsumer & { readonly state: ConsumerState };

const consumersProbe = (consumers: readonly PlannedConsumer[], address: string): Probe<readonly ObservedConsumer[]> =>
  sections(
    'certificate-consumers',
    Object.fromEntries(consumers.flatMap((consumer) => consumerSections(consumer, address))),
    (output) =>
      consumers.map((consumer) => ({ ...consumer, state: parseConsumer((key) => output(`${consumer.name}-${key}`)) })),
  );

const listRestarts = (consumers: readonly ObservedConsumer[]): readonly Restart[] =>
  consumers.flatMap(({ name: pod, isRenewing, editManifest, state }) => {
    const manifest = editManifest?.(state.manifest) ?? state.manifest;
    const edited = manifest === state.manifest ? undefined : 'its flags change';
    const reason = reasonToRestart(state) ?? (isRenewing ? 'its certificates will be renewed' : edited);
    return reason === undefined ? [] : { pod, isRunning: state.age !== undefined, reason, manifest };
  });

/** Lists the components that do not use the certificates on disk. */
export function restartsProbe(consumers: readonly PlannedConsumer[], address: string): Probe<readonly Restart[]> {
  const probe = consumersProbe(consumers, address);
  return { script: probe.script, parse: (out) => listRestarts(probe.parse(out)) };
}

/**
 * Waits until each pod keeps the same process for five seconds. The controller manager and the scheduler exit if they lose
 * their lease while the API server of their node restarts, and a new process can exit just after its first health check.
 * The kubelet's back-off lasts up to five minutes, and that of one component can follow that of the other.
 */
export function awaitProcesses(pods: readonly StaticPod[]): Script {
  const printPid = printStaticPodPid(sh`"$pod"`);
  return sh`keep_running() {
  pids=' '
  for pod in ${pods}; do pids="$pids$(${printPid}) " || return 1; done
  sleep 5
  for pod in ${pods}; do
    case $pids in *" $(${printPid} || echo none) "*) ;; *) return 1 ;; esac
  done
}
${poll(sh`keep_running`, { seconds: 660 })} || { echo "$pod does not keep running: npx konverge status shows the cause" >&2; exit 1; }`;
}

/** Restarts the components that do not use the certificates on disk, all together. */
export function certificatesInUse(consumers: readonly PlannedConsumer[], api: ApiServer): Resource<readonly Restart[]> {
  return {
    kind: 'certificates-in-use',
    id: 'control plane',
    traits: { inputs: consumers.flatMap(({ paths }) => paths) },
    probe: restartsProbe(consumers, api.address),
    diff: (restarts) => restarts.map(({ pod, reason }) => ({ path: `restart ${pod} (${reason})` })),
    async apply(host, restarts) {
      const stamp = new Date().toISOString();
      for (const { pod, manifest } of restarts) {
        await host.run(stageManifest(pod), { stdin: withAnnotation(manifest, stamp), what: `prepare ${pod}` });
      }
      const pods = restarts.map(({ pod }) => pod);
      await runRestart(host, restartStaticPods(pods, api), { pods, what: `restart ${pods.join(', ')}`, timeout: 600 });

      const all = consumers.map(({ name }) => name);
      await host.run(awaitProcesses(all), { what: `wait for ${all.join(', ')}`, timeout: 900 });
    },
  };
}

/** Runs `certificatesInUse` while the node is out of service, and waits until it is healthy. */
export async function restartOutdatedConsumers(
  context: Context,
  vars: ClusterSettings,
  consumers: readonly PlannedConsumer[],
): Promise<void> {
  const { host, ensure, read, note } = context;
  const observed = await read(consumersProbe(consumers, host.address));
  const restarts = listRestarts(observed);

  for (const { name, port, state } of observed) {
    if (state.served !== undefined || restarts.some(({ pod }) => pod === name)) continue;
    note(
      `${name} does not answer on port ${port}, so the certificate that it serves is unknown, and it is not restarted; npx konverge status shows the cause`,
      { id: 'no-answer' },
    );
  }

  if (restarts.length > 0) {
    if (restarts.some(({ pod, isRunning }) => pod === 'etcd' && isRunning)) await assertEtcdCanRestart(context, vars);
    const api = hostApiServer(host, vars);
    await takeOutOfService(context, vars);
    await ensure(certificatesInUse(consumers, api), waitForApiServer(host.name, api));
    if (etcdTopology(vars) === 'stacked') await ensure(waitForStackedEtcd(host, controlPlaneTarget(context, vars)));
  } else if (context.check) {
    // Another role may renew a file, such as the client certificate for an external etcd.
    await ensure(certificatesInUse(consumers, hostApiServer(host, vars)));
  }
  await returnToService(context, vars);
}
