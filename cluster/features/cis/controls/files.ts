import { abbreviateNames } from '../../../../lib/internal.ts';
import { excessBits, type FileSetName, fileSets, type ListedFile } from '../../../../roles/cis-files/internal.ts';
import { type Control, defineControls, notApplicable, passIf, type Row, type Test, unverified } from './control.ts';

const formatMode = (mode: number): string => mode.toString(8).padStart(4, '0');

const everyFile =
  (set: FileSetName, isMet: (file: ListedFile) => boolean, describe: (file: ListedFile) => string): Test =>
  ({ files }) => {
    const found = files.get(set);
    if (found === undefined) return unverified('a file cannot be read');
    if (found.length === 0) return unverified('no such file was found');
    const wrong = found.filter((file) => !isMet(file));
    if (wrong.length === 0 && found.length > 2) return passIf(true, 'all files comply');
    const shown = (wrong.length === 0 ? found : wrong).map((file) => `${file.path} ${describe(file)}`);
    return passIf(wrong.length === 0, abbreviateNames(shown.toSorted()));
  };

function modeRow(id: string, subject: string, set: FileSetName): readonly [string, string, Test] {
  const { mode: allowed = 0o777 } = fileSets[set];
  const test = everyFile(
    set,
    (file) => excessBits(file, allowed) === 0,
    ({ mode }) => `has mode ${formatMode(mode)}`,
  );
  return [id, `${subject}: mode at most ${formatMode(allowed)}`, test];
}

function ownerRow(id: string, subject: string, set: FileSetName, owner = 'root:root'): readonly [string, string, Test] {
  const test = everyFile(
    set,
    (file) => file.owner === owner,
    (file) => `belongs to ${file.owner}`,
  );
  return [id, `${subject}: owner ${owner}`, test];
}

const modeAndOwner = (modeId: string, ownerId: string, subject: string, set: FileSetName): readonly Row[] => [
  modeRow(modeId, subject, set),
  ownerRow(ownerId, subject, set),
];

const manual = ([id, title, test]: Row): Row => [id, title, test, 'manual'];

const ifStacked = ([id, title, test]: Row): Row => [
  id,
  title,
  (facts) => (facts.hasExternalEtcd ? notApplicable('external etcd is a systemd service') : test(facts)),
];

const stackedEtcdRunsAsRoot =
  'kubeadm runs etcd as root, so an owner etcd would only give a second account access to the data';

function etcdOwnerRow(): Row {
  const [id, title, test] = ownerRow('1.1.12', "etcd's data directory", 'etcdData', 'etcd:etcd');
  const withException: Test = (facts) => {
    const isKubeadmDefault = !facts.hasExternalEtcd && facts.files.get('etcdData')?.[0]?.owner === 'root:root';
    return { ...test(facts), ...(isKubeadmDefault && { exception: stackedEtcdRunsAsRoot }) };
  };
  return [id, title, withException];
}

export const fileControls = (): readonly Control[] => [
  ...defineControls('controlPlane', [
    ...modeAndOwner('1.1.1', '1.1.2', 'Manifest of the API server', 'apiServerManifest'),
    ...modeAndOwner('1.1.3', '1.1.4', 'Manifest of the controller manager', 'controllerManagerManifest'),
    ...modeAndOwner('1.1.5', '1.1.6', 'Manifest of the scheduler', 'schedulerManifest'),
    ...modeAndOwner('1.1.13', '1.1.14', 'Admin kubeconfigs', 'adminKubeconfig'),
    ...modeAndOwner('1.1.15', '1.1.16', 'Kubeconfig of the scheduler', 'schedulerKubeconfig'),
    ...modeAndOwner('1.1.17', '1.1.18', 'Kubeconfig of the controller manager', 'controllerManagerKubeconfig'),
    ownerRow('1.1.19', 'PKI directory and its contents', 'pki'),
    manual(modeRow('1.1.20', 'Certificates in the PKI directory', 'pkiCertificates')),
    manual(modeRow('1.1.21', 'Keys in the PKI directory', 'pkiKeys')),
  ]),
  ...defineControls('etcd', [
    ...modeAndOwner('1.1.7', '1.1.8', 'Manifest of etcd', 'etcdManifest').map(ifStacked),
    modeRow('1.1.11', "etcd's data directory", 'etcdData'),
    etcdOwnerRow(),
  ]),
  ...defineControls('node', [
    ...modeAndOwner('4.1.1', '4.1.2', 'Unit files of the kubelet', 'kubeletUnit'),
    ...modeAndOwner('4.1.5', '4.1.6', 'Kubeconfig of the kubelet', 'kubeletKubeconfig'),
    ...modeAndOwner('4.1.7', '4.1.8', "The node's copy of the cluster CA", 'kubeletCa').map(manual),
    ...modeAndOwner('4.1.9', '4.1.10', 'Configuration file of the kubelet', 'kubeletConfig'),
  ]),
];
