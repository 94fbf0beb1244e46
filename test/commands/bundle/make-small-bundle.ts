import { readFileSync } from 'node:fs';
import { makeBundle, type SystemNeeds } from '../../../commands/bundle/make.ts';
import { openStore } from '../../../commands/bundle/store.ts';
import type { System } from '../../../commands/bundle/systems.ts';
import { download } from '../../../lib/resources/files/download.ts';
import { image } from '../../../lib/resources/image.ts';
import { pkg } from '../../../lib/resources/packages/package.ts';
import { packageRepo } from '../../../lib/resources/packages/package-repo.ts';
import { kubernetes, rockyWithKey } from './rocky-system.ts';

// A separate program, so that a test can kill it. Creates a bundle with one artifact of each kind for both OS families.
// Arguments: the folder, the source URL, the registry address, the binary's sha256 and the Rocky key's fingerprint.
const [folder = '', url = '', registry = '', sha256 = '', fingerprint = ''] = process.argv.slice(2);
const resources = [
  download('/usr/local/bin/tool', { urls: [`${url}/github/tool`], sha256 }),
  packageRepo('own', {
    deb: { uri: `${url}/deb`, suite: '/', key: { url: `${url}/key.asc` } },
    rpm: { baseurl: `${url}/${kubernetes}`, key: { url: `${url}/${kubernetes}/repodata/repomd.xml.key` } },
  }),
  image(`${registry}/tool:1.0`),
];
const systemNeeds = (system: System, name: string, version: string): SystemNeeds => ({
  system,
  needs: [...resources, pkg(name, { version })].flatMap(({ needs }) => needs ?? []),
});
const systems = [
  systemNeeds({ family: 'debian', arch: 'amd64', archives: [] }, 'one', '1.0'),
  systemNeeds(rockyWithKey(fingerprint), 'kubelet', '1.36.4'),
];
const store = openStore(folder, { warn: (line) => process.stderr.write(`${line}\n`) });
await makeBundle(store, systems, {
  override: '',
  pathOf: (source) => source.slice(url.length + 1),
  urlsOf: (path) => [`${url}/${path}`],
  namesOf: (ref) => [ref],
});
process.stdout.write(readFileSync(`${folder}/SHA256SUMS`));
