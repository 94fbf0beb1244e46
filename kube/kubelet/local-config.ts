import { posix } from 'node:path';
import type { AnyResource, Writer } from '../../lib/index.ts';
import { type Context, file, type Probe, type Script, service, sh, waitFor, withRollback } from '../../lib/index.ts';
import { roleRecord, rollbackDir, rootFile, type SettingChange, sections, withoutEntries } from '../../lib/internal.ts';
import { checkKubeletHealth } from '../api/kubectl.ts';
import { withDiagnosis } from '../diagnosis/host-wait.ts';
import { type Drift, recordedAsClean, refuseDamage, selectRepairs } from '../drift/decision.ts';
import { hasJoined } from '../drift/node-state.ts';
import { type FileContents, listFileSets, printKubeletFiles } from '../kubeadm/component-files.ts';
import { keptCopy } from '../kubeadm/config-copy.ts';
import { listDifferences, listFieldEntries, type Plan, parseConfig, toDrift } from '../kubeadm/config-plan.ts';
import type { ClusterSettings } from '../kubeadm/settings.ts';
import { earlierCopies, finishEarlierRollback } from '../migrations/kubelet-rollback.ts';
import { oneShot } from '../one-shot.ts';
import {
  initMarker,
  joinMarker,
  kubeconfigFiles,
  kubeletConf,
  kubeletService,
  kubeletConfig as path,
  resetMarker,
} from '../paths.ts';
import { checkPolicyChange, describeLateSettings, type KubeletFiles, printCheckpoints } from './change-checks.ts';
import { type KubeletCluster, type KubeletDefaults, readKubeletDefaults } from './defaults.ts';
import { componentFiles, flagsFile, parseFlagsFile, unusedFilesAbsent } from './files.ts';
import { planKubeletConfig, planKubeletFlags } from './plan.ts';
import { systemdResolvConf } from './resolver.ts';
import { asFailedStart, keptRunning } from './start-check.ts';

interface KubeletSettings extends Pick<ClusterSettings, 'kubelet' | 'kubeletExtraArgs' | 'repairDrift'> {
  readonly files?: FileContents | undefined;
  /** Without it, the settings are only merged into the kubelet's files. */
  readonly cluster?: KubeletCluster | undefined;
}

/** Only kubeadm reads this file, in an upgrade. */
const instanceFile = '/var/lib/kubelet/instance-config.yaml';

const filePaths = { text: path, flags: flagsFile, instance: instanceFile } as const;

type FileKey = keyof typeof filePaths;

const fileKeys: readonly FileKey[] = ['text', 'flags', 'instance'];

const record = roleRecord('kubelet-config');

/** Applies the settings to the kubelet of a joined node, and undoes those that the vars no longer have. */
export async function updateKubelet(context: Context, settings: KubeletSettings): Promise<void> {
  const { kubelet, kubeletExtraArgs, cluster, repairDrift } = settings;
  const [current, recorded = [], defaults] = await Promise.all([
    readLocalConfig(context),
    cluster && record.read(context),
    cluster && readKubeletDefaults(context, cluster),
  ]);

  const entries = [
    ...listFieldEntries(kubelet),
    ...Object.keys(kubeletExtraArgs).map((name) => ({ type: 'flag', name })),
  ];
  // A new node gets the record too, because kubeadm is about to give it these settings.
  const isNew = cluster !== undefined && current === undefined;
  await context.ensure(
    cluster && record.add(entries),
    isNew && recordedAsClean(repairDrift, [...Object.values(filePaths), ...kubeconfigFiles]),
    defaults?.cached,
  );
  if (current === undefined) return;

  const leftovers = withoutEntries(recorded, entries);
  const plans = await planRepairs(context, settings, { current, defaults, leftovers });
  if (!isUsable({ text: plans.text.text, flags: plans.flags.text })) {
    const problem = `the kubelet's settings were not applied, because ${path} or ${flagsFile} cannot be read`;
    return refuseDamage([problem], 'run `npx konverge site`, which restores both with the kubeadm of the node');
  }

  await applyPlans(context, settings, current, plans);
  await context.ensure(defaults && record.drop(leftovers));
}

async function readLocalConfig({ ensure, read }: Context): Promise<LocalConfig | undefined> {
  const current = await read(localConfigProbe);
  if (current?.present.includes(earlierCopies) !== true) return current;

  await ensure(finishEarlierRollback);
  return read(localConfigProbe);
}

/** Decides which drift the plans repair, and keeps a copy of each file that has such drift. */
async function planRepairs(context: Context, settings: KubeletSettings, observation: Observation): Promise<Plans> {
  const { repairDrift } = settings;
  const { current, defaults } = observation;
  const unrepaired = planFiles(context.host.name, settings, observation, new Set());
  if (defaults === undefined) return unrepaired;

  const drifts = fileKeys.map((key) => classifyDrift(key, unrepaired[key], repairDrift));
  const repairs = await selectRepairs(context, repairDrift, drifts);
  if (repairs.size === 0) return unrepaired;

  const repaired = fileKeys.filter((key) => repairs.has(filePaths[key]));
  await context.ensure(repaired.map((key) => keptCopy(posix.basename(filePaths[key]), current[key])));
  return planFiles(context.host.name, settings, observation, repairs);
}

function classifyDrift(key: FileKey, plan: Plan, repairDrift: boolean | undefined): Drift {
  const drift = toDrift(filePaths[key], plan);
  // The kubelet works without that file, so its loss fails no node.
  if (key === 'instance' && repairDrift === false) return { ...drift, kind: 'edit' };
  // kubeadm has chosen it by whether systemd-resolved was active at the time.
  return String(plan.drift) === 'resolvConf' ? { ...drift, kind: 'remnant' } : drift;
}

const isUsable = ({ text, flags }: KubeletFiles): boolean =>
  parseConfig(text) !== undefined && parseFlagsFile(flags) !== undefined;

type Plans = Readonly<Record<FileKey, Plan>>;

interface Observation {
  readonly current: LocalConfig;
  readonly defaults: KubeletDefaults | undefined;
  readonly leftovers: readonly { readonly type: string; readonly name: string }[];
}

function planFiles(
  nodeName: string,
  { kubelet, kubeletExtraArgs }: KubeletSettings,
  { current, defaults, leftovers }: Observation,
  repairs: ReadonlySet<string>,
): Plans {
  const input = (key: FileKey, type?: string) => ({
    current: current[key],
    defaults: defaults?.[key],
    leftovers: leftovers.filter((entry) => entry.type === type).map(({ name }) => name),
    repairDrift: repairs.has(filePaths[key]),
  });
  const hasInstance = defaults !== undefined && defaults.instance !== '';
  return {
    text: planKubeletConfig(input('text', 'field'), kubelet, current.hasSystemdResolvConf),
    flags: planKubeletFlags(input('flags', 'flag'), kubeletExtraArgs, nodeName),
    instance: hasInstance ? planKubeletConfig(input('instance'), {}, true) : { text: current.instance, drift: [] },
  };
}

async function applyPlans(
  context: Context,
  settings: KubeletSettings,
  current: LocalConfig,
  plans: Plans,
): Promise<void> {
  const desired = { text: plans.text.text, flags: plans.flags.text };
  const changes = listChanges(current, desired);
  if (changes.length > 0) {
    const error = checkPolicyChange(current.checkpoints, current, desired);
    if (error !== undefined) throw error;
    if (isUsable(current))
      for (const text of describeLateSettings(context.host.name, current, desired)) context.note(text);
  }

  if (plans.instance.text !== current.instance)
    await context.ensure(file(instanceFile, { ...rootFile, content: plans.instance.text }));

  const mustCheck = changes.length > 0 || current.isUnconfirmed;
  if (!mustCheck && current.present.length === 0 && !hasKubeletSettings(settings)) return;

  const sets = listFileSets(settings.files && { kubelet: settings.files });
  const named = sets.flatMap(componentFiles);
  const files = [
    file(path, { ...rootFile, content: desired.text, mode: current.mode }),
    file(flagsFile, { ...rootFile, content: desired.flags }),
  ];
  const restartOn = [...files, ...named.filter(({ kind }) => kind === 'file')];
  const update = [
    named,
    files,
    service(kubeletService, { running: true, restartOn }),
    mustCheck && keptRunning(changes),
    mustCheck && isUsable(current) ? asFailedStart(waitForKubelet) : waitForKubelet,
  ];

  await context.ensure(
    // No kubelet could start with a file that is missing or cannot be parsed.
    isUsable(current) ? withRollback(update) : update,
    // Until now, restored flags may have named them.
    unusedFilesAbsent(current.present, sets),
  );
}

function listChanges(current: KubeletFiles, desired: KubeletFiles): readonly SettingChange[] {
  const parseFlags = (text: string): unknown =>
    Object.fromEntries([...(parseFlagsFile(text)?.values ?? [])].map(([name, value]) => [`--${name}`, value]));
  function list(key: keyof KubeletFiles, parse: (text: string) => unknown, fileName: string): readonly SettingChange[] {
    if (current[key] === desired[key]) return [];
    const changes = listDifferences(parse(current[key]), parse(desired[key]))
      .filter(({ name }) => name !== '')
      .map((difference) => ({ name: difference.name, desired: difference.desired }));
    return changes.length > 0 ? changes : [{ name: fileName }];
  }
  return [...list('text', parseConfig, path), ...list('flags', parseFlags, flagsFile)];
}

/** Whether the kubelet has any field or flag set. Otherwise kubelet-config does not start a stopped kubelet. */
export const hasKubeletSettings = ({ kubelet, kubeletExtraArgs }: KubeletSettings): boolean =>
  Object.keys({ ...kubelet, ...kubeletExtraArgs }).length > 0;

/** Removes the kubelet's files and their flags if it has no settings left, for a playbook that then skips kubelet-config. */
export async function removeKubeletFiles(
  context: Context,
  { kubelet, kubeletExtraArgs }: ClusterSettings,
): Promise<void> {
  const settings = { kubelet, kubeletExtraArgs };
  if (!hasKubeletSettings(settings)) await updateKubelet(context, settings);
}

interface LocalConfig extends KubeletFiles {
  /** The mode that kubeadm set, which differs between versions. */
  readonly mode: number;
  readonly checkpoints: readonly string[];
  /** The directories of the kubelet's files. */
  readonly present: readonly string[];
  /** Whether an interrupted run has left a change that no check has confirmed. */
  readonly isUnconfirmed: boolean;
  readonly instance: string;
  readonly hasSystemdResolvConf: boolean;
}

const printFile = (name: string): Script => sh`[ ! -f ${name} ] || cat ${name} || exit`;

/** The result is undefined unless the host has joined. A missing file is empty. */
const localConfigProbe: Probe<LocalConfig | undefined> = sections(
  'kubelet-config',
  {
    present: sh`[ -f ${path} ] || ${hasJoined} || exit 0
[ ! -e ${initMarker} ] && [ ! -e ${resetMarker} ] || exit 0
[ ! -e ${joinMarker} ] || [ -f ${kubeletConf} ] || exit 0
${printKubeletFiles}`,
    rollback: sh`[ ! -d ${rollbackDir(kubeletService)} ] || echo pending`,
    checkpoints: printCheckpoints,
    resolver: sh`[ ! -e ${systemdResolvConf} ] || echo exists`,
    mode: sh`if [ -f ${path} ]; then stat -c %a ${path} || exit; else echo 644; fi`,
    flags: printFile(flagsFile),
    instance: printFile(instanceFile),
    text: printFile(path),
  },
  (output) =>
    output('mode') === ''
      ? undefined
      : {
          present: output('present').split('\n').filter(Boolean),
          isUnconfirmed: output('rollback') !== '',
          checkpoints: output('checkpoints').split('\n'),
          hasSystemdResolvConf: output('resolver') !== '',
          mode: Number.parseInt(output('mode'), 8),
          flags: output('flags'),
          instance: output('instance'),
          text: output('text'),
        },
);

/** A kubelet that cannot parse a field exits immediately and crash-loops. */
const waitForKubelet = withDiagnosis({ programs: ['containerd', 'kubelet'], seconds: 60 }, (seconds) =>
  waitFor('the kubelet is healthy', {
    until: checkKubeletHealth,
    seconds,
    fix: 'see `journalctl -u kubelet`; this version may not support a field in kubeadm.kubelet',
  }),
);

/** The fields that kubeadm itself stores. A node that joins needs them, whoever else sets the same value. */
export const kubeadmKubeletFields =
  /^(?:apiVersion|kind|authentication|authorization|cgroupDriver|cluster\w+|healthz\w+|rotateCertificates|staticPodPath|resolvConf)$/;

/** Restarts the kubelet, which leaves its pods running. */
export function kubeletRestarted(): readonly AnyResource[] {
  const restart = (host: Writer) => host.run(sh`systemctl restart ${kubeletService}`, { what: 'restart the kubelet' });
  return [oneShot('service', kubeletService, [{ path: 'restart' }], restart, { isHandler: true }), waitForKubelet];
}
